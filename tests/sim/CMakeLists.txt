add_library(walrus_sim STATIC bucket_checks.cc chaos.cc consumers.cc fault_plan.cc file_faults.cc group_clients.cc health_checks.cc history.cc intact_copies.cc
  invariants.cc keyed_clients.cc nemesis.cc newer_version.cc promises.cc scenarios.cc shrink.cc sim_cluster.cc sim_node.cc story.cc
  topic_checks.cc topic_clients.cc topic_scan.cc view_checks.cc)
target_include_directories(walrus_sim PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(walrus_sim PUBLIC walrus_options walrus_node walrus_sim_workloads PkgConfig::CODECS)
walrus_compile_as(walrus_sim cold)

# Part of walrus_sim, and a library of its own so that the two are compiled side by side.
file(GLOB workloads CONFIGURE_DEPENDS workloads/*.cc)
add_library(walrus_sim_workloads STATIC ${workloads} sim_sources.cc transactions/kafka_client.cc transactions/ledger.cc
  transactions/producer.cc transactions/reader.cc transactions/testbed.cc)
target_link_libraries(walrus_sim_workloads PUBLIC walrus_sim)
walrus_compile_as(walrus_sim_workloads cold)

# A red seed names the commit that it was found with.
set(commit_header ${CMAKE_CURRENT_BINARY_DIR}/generated/commit.h)
add_custom_target(walrus_commit BYPRODUCTS ${commit_header} COMMENT ""
  COMMAND ${CMAKE_COMMAND} -DOUT=${commit_header} -DSOURCE=${PROJECT_SOURCE_DIR}
    -P ${PROJECT_SOURCE_DIR}/cmake/WriteCommit.cmake)
add_executable(walrus-sim main.cc hunt.cc)
add_dependencies(walrus-sim walrus_commit)
target_include_directories(walrus-sim PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(walrus-sim PRIVATE walrus_sim walrus_crash_report CLI11::CLI11)
walrus_compile_as(walrus-sim cold)

# walrus-sim with the bugs of base/planted_bug.h. It compiles the sources that can have a bug once more, and the linker takes
# these objects in place of the libraries'. So in a library, such a source shares no unity file with a source that is not listed.
set_source_files_properties(sim_cluster.cc sim_node.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
file(GLOB planted_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/replication/*.cc)
file(GLOB planted_cleaner CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/cleaner/*.cc)
list(APPEND planted_sources ${planted_cleaner} ${PROJECT_SOURCE_DIR}/src/broker/view_lease.cc)
file(GLOB planted_transactions CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/transactions/*.cc ${PROJECT_SOURCE_DIR}/src/sealed/*.cc)
list(APPEND planted_sources ${planted_transactions} ${PROJECT_SOURCE_DIR}/src/metadata/state/transactions/transaction_table.cc
  ${PROJECT_SOURCE_DIR}/src/kafka/handlers/offsets.cc)
file(GLOB planted_recovery CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/raft/*.cc ${PROJECT_SOURCE_DIR}/src/node/*.cc
  ${PROJECT_SOURCE_DIR}/src/leader/*.cc ${PROJECT_SOURCE_DIR}/src/producers/*.cc)
file(GLOB_RECURSE planted_storage CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/storage/*.cc)
list(APPEND planted_sources ${planted_recovery} ${planted_storage})
add_executable(walrus-sim-planted EXCLUDE_FROM_ALL main.cc hunt.cc sim_cluster.cc sim_node.cc ${planted_sources})
add_dependencies(walrus-sim-planted walrus_commit)
target_compile_definitions(walrus-sim-planted PRIVATE WALRUS_PLANTED_BUGS)
target_include_directories(walrus-sim-planted PRIVATE ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(walrus-sim-planted PRIVATE walrus_sim walrus_crash_report CLI11::CLI11 PkgConfig::RAFT)
walrus_compile_as(walrus-sim-planted cold)
if(NOT WALRUS_SANITIZE)
  target_link_libraries(walrus-sim PRIVATE PkgConfig::JEMALLOC)
  target_link_libraries(walrus-sim-planted PRIVATE PkgConfig::JEMALLOC)
endif()

walrus_test(sim_test SOURCES cluster_sim_test.cc compaction_test.cc dead_letters_test.cc detached_node_test.cc fetch_session_test.cc history_test.cc degraded_leader_test.cc roll_cause_test.cc transfer_test.cc degraded_node_test.cc weaker_fsync_test.cc wrong_clock_test.cc LIBS walrus_sim TIMEOUT 300
  PROCESSORS 3)  # they never wait: real nodes that run beside them need the other core
walrus_test(sim_disks_test SOURCES damage_test.cc full_disk_test.cc healing_test.cc mending_test.cc one_bad_file_test.cc restart_wait_test.cc LIBS walrus_sim TIMEOUT 300)
walrus_test(sim_transactions_test SOURCES transactions/stories_test.cc LIBS walrus_sim TIMEOUT 300)
walrus_test(sim_bucket_test SOURCES bucket_site.cc bucket_fork_test.cc bucket_test.cc LIBS walrus_sim TIMEOUT 300)
