walrus_test(replication_test SOURCES bundles_test.cc disk_pace_test.cc end_decision_test.cc quorum_test.cc segment_follower_test.cc segment_leader_test.cc segment_recovery_test.cc stream_test.cc LIBS
                walrus_replication walrus_protocol)
