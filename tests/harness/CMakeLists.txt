# Raw connections and ports. Apart from the rest, since unit tests use them without building the server.
add_library(walrus_harness_sockets STATIC connection.cc)
target_link_libraries(walrus_harness_sockets PUBLIC walrus_options)
target_include_directories(walrus_harness_sockets PUBLIC ${PROJECT_SOURCE_DIR})
walrus_compile_as(walrus_harness_sockets test)

# Real processes under test: used by tests/conformance and tests/cluster.
add_library(walrus_harness STATIC temp_dir.cc process.cc node.cc numbered_writer.cc certificates.cc)
target_link_libraries(walrus_harness PUBLIC walrus_harness_sockets nlohmann_json::nlohmann_json)
walrus_compile_as(walrus_harness test)
target_compile_definitions(walrus_harness PRIVATE WALRUSD_BUILT="$<TARGET_FILE:walrusd>" WALRUS_CLI_BUILT="$<TARGET_FILE:walrus-cli>")
add_dependencies(walrus_harness walrusd walrus-cli)

if(NOT WALRUS_SANITIZE)  # a sanitizer's library must be the first that is loaded
  add_library(walrus_stalled_disk MODULE stalled_disk.cc)
  target_link_libraries(walrus_stalled_disk PRIVATE walrus_options ${CMAKE_DL_LIBS})
  add_library(walrus_harness_disk INTERFACE)
  target_compile_definitions(walrus_harness_disk INTERFACE STALLED_DISK="$<TARGET_FILE:walrus_stalled_disk>")
  add_dependencies(walrus_harness_disk walrus_stalled_disk)
endif()

walrus_test(harness_test SOURCES harness_test.cc LIBS walrus_harness)
