# Real nodes under real faults: ./dev chaos, ./dev failover, and a short run as a test.
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka)
add_library(walrus_chaos STATIC call_log.cc chaos_run.cc checker.cc clients.cc disk_filler.cc exercise.cc failover_trial.cc
  fault_proxy.cc faulty_cluster.cc group_clients.cc idempotent_producer.cc kafka_clients.cc nemesis.cc nemesis_links.cc proxied_pipe.cc
  replica_reader.cc)
target_link_libraries(walrus_chaos PUBLIC walrus_harness walrus_protocol walrus_storage walrus_io fmt::fmt PRIVATE PkgConfig::RDKAFKA)
walrus_use_precompiled_tests(walrus_chaos)
add_dependencies(walrus_chaos walrus_stalled_disk)
target_compile_definitions(walrus_chaos PRIVATE STALLED_DISK="$<TARGET_FILE:walrus_stalled_disk>")

add_executable(walrus-chaos main.cc)
target_link_libraries(walrus-chaos PRIVATE walrus_chaos CLI11::CLI11)
walrus_use_precompiled_tests(walrus-chaos)

add_executable(walrus-failover failover_main.cc)
target_link_libraries(walrus-failover PRIVATE walrus_chaos CLI11::CLI11)
walrus_use_precompiled_tests(walrus-failover)

walrus_test(chaos_test SOURCES checker_test.cc fault_proxy_test.cc LIBS walrus_chaos)

# The whole of it once, briefly; ./dev ci runs it for longer.
add_test(NAME chaos.twenty_seconds COMMAND walrus-chaos --seconds 20 --seed 1)
set_tests_properties(chaos.twenty_seconds PROPERTIES LABELS process,slow TIMEOUT 300)
