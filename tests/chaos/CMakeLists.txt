# Real nodes under real faults: ./dev chaos, ./dev failover, and a short run as a test.
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka)
add_library(walrus_chaos STATIC call_log.cc chaos_run.cc checker.cc clients.cc disk_filler.cc exercise.cc failover_trial.cc
  fault_proxy.cc faulty_cluster.cc group_clients.cc idempotent_producer.cc kafka_clients.cc nemesis.cc nemesis_links.cc proxied_pipe.cc
  replica_reader.cc transaction_checker.cc transaction_clients.cc)
target_link_libraries(walrus_chaos PUBLIC walrus_harness walrus_protocol walrus_storage walrus_io fmt::fmt PRIVATE PkgConfig::RDKAFKA)
walrus_compile_as(walrus_chaos test)
target_link_libraries(walrus_chaos PRIVATE walrus_harness_disk)

add_executable(walrus-chaos main.cc)
target_link_libraries(walrus-chaos PRIVATE walrus_chaos CLI11::CLI11)
walrus_compile_as(walrus-chaos test)

add_executable(walrus-nemesis nemesis_main.cc)
target_link_libraries(walrus-nemesis PRIVATE walrus_chaos CLI11::CLI11)
walrus_compile_as(walrus-nemesis test)

add_executable(walrus-failover failover_main.cc)
target_link_libraries(walrus-failover PRIVATE walrus_chaos CLI11::CLI11)
walrus_compile_as(walrus-failover test)

walrus_test(chaos_test SOURCES checker_test.cc fault_proxy_test.cc transaction_checker_test.cc LIBS walrus_chaos)

# The whole of it once, briefly; ./dev ci --full runs it for longer.
walrus_command_test(chaos.twenty_seconds COMMAND walrus-chaos --seconds 20 --seed 1 NEEDS walrus-chaos
  PROPERTIES LABELS process,slow TIMEOUT 300)
