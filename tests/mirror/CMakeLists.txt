# Mirrors between real nodes.
file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
foreach(script ${scripts})
  get_filename_component(name ${script} NAME_WE)
  walrus_command_test(mirror.${name} COMMAND python3 -B -m unittest --verbose ${name} NEEDS walrusd walrus-cli
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 600 COST 40 LABELS process ENVIRONMENT
    "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR}/tests/differential;WALRUSD=$<TARGET_FILE:walrusd>;WALRUS_CLI=$<TARGET_FILE:walrus-cli>")
endforeach()
set_property(TEST mirror.copy_test mirror.promotion_test APPEND PROPERTY LABELS threads)
