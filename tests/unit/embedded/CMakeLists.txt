# What is needed of the harness, without the programs that it starts for others.
add_library(walrus_store_test_support STATIC ${PROJECT_SOURCE_DIR}/tests/harness/temp_dir.cc
  ${PROJECT_SOURCE_DIR}/tests/harness/process.cc)
target_link_libraries(walrus_store_test_support PUBLIC walrus_options walrus_embedded)
target_include_directories(walrus_store_test_support PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(walrus_store_test_support PRIVATE WALRUSD_BUILT="" WALRUS_CLI_BUILT="")
walrus_compile_as(walrus_store_test_support test)

walrus_test(store_test SOURCES catalog_test.cc in_flight_barrier_test.cc store_test.cc cursor_test.cc retention_test.cc reopen_test.cc
  full_disk_test.cc segment_removal_test.cc short_catalog_test.cc
  LIBS walrus_store_test_support)
target_compile_definitions(store_test PRIVATE WALRUS_GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/golden")
walrus_test(store_fork_test SOURCES fork_test.cc program_test.cc LIBS walrus_store_test_support)
walrus_test(store_memory_test SOURCES memory_test.cc LIBS walrus_store_test_support)
walrus_test(store_clock_test SOURCES clock_test.cc LIBS walrus_store_test_support)
walrus_test(store_threads_test SOURCES threads_test.cc LIBS walrus_store_test_support LABELS threads)

# A program that the crash test starts and kills.
add_executable(store_crash_writer crash_writer.cc)
target_link_libraries(store_crash_writer PRIVATE walrus_options walrus_embedded)
target_include_directories(store_crash_writer PRIVATE ${PROJECT_SOURCE_DIR})
walrus_compile_as(store_crash_writer test)
walrus_test(store_crash_test SOURCES crash_test.cc LIBS walrus_store_test_support TIMEOUT 300)
target_compile_definitions(store_crash_test PRIVATE WALRUS_CRASH_WRITER="$<TARGET_FILE:store_crash_writer>")
add_dependencies(store_crash_test store_crash_writer)

walrus_test(store_lost_tail_test SOURCES lost_tail_test.cc disk_replay.cc recording_disk.cc LIBS walrus_store_test_support)
walrus_test(store_power_cut_test SOURCES power_cut_test.cc power_cuts.cc power_cut_script.cc expected_store.cc
  disk_replay.cc recording_disk.cc LIBS walrus_store_test_support TIMEOUT 300)
