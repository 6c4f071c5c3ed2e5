# /metrics of real nodes, and the files of packaging/monitoring with a real Prometheus.
foreach(name series rules alerts scrub)
  walrus_command_test(monitoring.${name} COMMAND python3 -B -m unittest --verbose ${name}_test NEEDS walrusd walrus-cli
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 600 COST 20 LABELS process
    SKIP_REGULAR_EXPRESSION "OK .skipped=" ENVIRONMENT
    "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness;WALRUSD=$<TARGET_FILE:walrusd>;WALRUS_CLI=$<TARGET_FILE:walrus-cli>")
endforeach()
