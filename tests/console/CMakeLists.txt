# The console in Chromium, against real nodes.
if(DEFINED WALRUS_CONSOLE AND NOT WALRUS_CONSOLE)
  return()
endif()
file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
foreach(script ${scripts})
  get_filename_component(name ${script} NAME_WE)
  walrus_command_test(console.${name} COMMAND python3 -B -m unittest --verbose ${name} NEEDS walrusd walrus-cli
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 600 COST 20 PROCESSORS 2 LABELS process
    SKIP_REGULAR_EXPRESSION "THE CONSOLE IS NOT TESTED" ENVIRONMENT
    "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR}/tests/differential;WALRUSD=$<TARGET_FILE:walrusd>;WALRUS_CLI=$<TARGET_FILE:walrus-cli>")
endforeach()
