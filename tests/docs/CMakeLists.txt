# The manual against the real programs: the tutorial runs, and the reference lists what the code has.
foreach(name tutorial reference)
  walrus_command_test(docs.${name} COMMAND python3 -B -m unittest --verbose ${name}_test NEEDS walrusd walrus-cli
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 300 COST 10 LABELS process ENVIRONMENT
    "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR}/tests/differential;WALRUSD=$<TARGET_FILE:walrusd>;WALRUS_CLI=$<TARGET_FILE:walrus-cli>")
endforeach()
