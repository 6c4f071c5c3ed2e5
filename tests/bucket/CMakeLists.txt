# Real nodes with a directory, with an S3 server of the tests' own, and with real ones where they are installed (README.md).
foreach(name accidents_test copy_test damage_test directory_test export_test fork_test quiet_producers_test real_servers_test restore_test s3_test slips_test)
  walrus_command_test(bucket.${name} COMMAND python3 -B -m unittest --verbose ${name}
    NEEDS walrusd walrus-cli released_store_program
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 600 COST 10 LABELS process
    SKIP_REGULAR_EXPRESSION "needs (the S3 server|birth times)" ENVIRONMENT
    "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness;WALRUSD=$<TARGET_FILE:walrusd>;WALRUS_CLI=$<TARGET_FILE:walrus-cli>;STORE_PROGRAM=$<TARGET_FILE:released_store_program>")
endforeach()
set_property(TEST bucket.directory_test bucket.s3_test APPEND PROPERTY LABELS threads)
