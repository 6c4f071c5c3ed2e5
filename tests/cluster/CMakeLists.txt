# Several real nodes on 127.0.0.1.
walrus_process_test(cluster_test TIMEOUT 300 PROCESSORS 2 SOURCES backup_test.cc loops_test.cc lost_majority_test.cc old_metadata_test.cc useless_nodes_test.cc
  topics_test.cc roll_test.cc crash_test.cc failover_test.cc identity_test.cc membership_test.cc planned_stop_test.cc producers_test.cc repair_test.cc
  LIBS walrus_client)
