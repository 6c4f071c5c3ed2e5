walrus_test(consumer_groups_test SOURCES assignors_test.cc coordinator_test.cc group_budget_test.cc group_members_test.cc
  group_scan_test.cc membership_test.cc offset_expiry_test.cc LIBS walrus_consumer_groups)
