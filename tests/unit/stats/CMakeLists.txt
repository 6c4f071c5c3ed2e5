walrus_test(stats_test SOURCES add_up_test.cc backup_test.cc counters_test.cc health_scan_test.cc history_test.cc node_metrics_test.cc
  connection_rates_test.cc disk_growth_test.cc findings_test.cc stats_fields_test.cc topic_traffic_test.cc worst_groups_test.cc
  LIBS walrus_stats walrus_backup_service)
target_compile_definitions(stats_test PRIVATE WALRUS_GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/golden")
