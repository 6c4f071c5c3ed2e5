# The documented surface against one real node, with --shards 1 and 2. Also run under TSan: shards are threads.
walrus_process_test(conformance_test LABELS threads
  SOURCES requests_test.cc settings_test.cc read_test.cc group_test.cc frames_test.cc state_metrics_test.cc startup_test.cc durability_test.cc
          stop_test.cc cli_test.cc client_test.cc application_test.cc
  LIBS walrus_protocol walrus_client)
if(NOT WALRUS_SANITIZE)
  target_link_libraries(conformance_test PRIVATE walrus_harness_disk)
endif()
