# The HTTP API on real nodes.
function(http_test name)
  walrus_command_test(http.${name} COMMAND python3 -B api_case.py ${name} NEEDS walrusd walrus-cli
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 300 COST 10 LABELS process ENVIRONMENT
    "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness;WALRUSD=$<TARGET_FILE:walrusd>;WALRUS_CLI=$<TARGET_FILE:walrus-cli>")
endfunction()

# There is one module for each tag of docs/reference/openapi.json (see api_case.py).
foreach(name port topics records groups cluster access transactions mirrors oauth)
  http_test(${name})
endforeach()
http_test(disconnect)
http_test(client_port)
