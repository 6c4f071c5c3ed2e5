# The project's own tools: each test is a script that ends with 0.
walrus_command_test(tools.lint_layers_finds_a_violation COMMAND ${PROJECT_SOURCE_DIR}/tools/lint_layers --self-test)
walrus_command_test(tools.layers_hold COMMAND ${PROJECT_SOURCE_DIR}/tools/lint_layers ${PROJECT_SOURCE_DIR})
walrus_command_test(tools.lint_tests_finds_a_violation COMMAND ${PROJECT_SOURCE_DIR}/tools/lint_tests --self-test)
walrus_command_test(tools.tests_follow_their_rules COMMAND ${PROJECT_SOURCE_DIR}/tools/lint_tests ${PROJECT_SOURCE_DIR})
walrus_command_test(tools.backports_source_follows_the_machines_own COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/backports_source_test
  ${PROJECT_SOURCE_DIR}/tools/dev/backports_source)
foreach(name dev gate)
  walrus_command_test(tools.${name} COMMAND python3 -B -m unittest --verbose ${name}_test
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 300 LABELS slow
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools/dev;BUILD=${PROJECT_BINARY_DIR}")
endforeach()
