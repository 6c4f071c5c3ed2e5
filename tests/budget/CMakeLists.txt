# What a request costs in instructions, allocations and system calls, held to budget.txt, and a load in bytes and
# operations of a volume, held to device.txt (./dev bench budget).
add_library(walrus_budget OBJECT budget_file.cc consumer_script.cc counting.cc counts.cc device_counts.cc exchanges.cc
  lockstep_clients.cc lockstep_disk.cc lone_node.cc memory_disk.cc session_script.cc syscalls.cc workload.cc)
target_link_libraries(walrus_budget PUBLIC walrus_options walrus_kafka walrus_text walrus_storage walrus_protocol
  walrus_metadata walrus_io walrus_base walrus_harness fmt::fmt)
target_include_directories(walrus_budget PUBLIC ${PROJECT_SOURCE_DIR})
walrus_compile_as(walrus_budget data_path)

add_executable(walrus-budget main.cc)
target_link_libraries(walrus-budget PRIVATE walrus_budget CLI11::CLI11)
walrus_compile_as(walrus-budget test)
# Debian 12's valgrind stumbles over DWARF 5, and finds no functions in what mold has linked.
set_target_properties(walrus-budget PROPERTIES LINKER_TYPE BFD)
target_link_options(walrus-budget PRIVATE -Wl,--strip-debug)

walrus_test(budget_test SOURCES budget_test.cc LIBS walrus_budget)
