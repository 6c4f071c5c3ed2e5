# Raw connections and ports. Apart from the rest, since unit tests use them without building the server.
add_library(walrus_harness_sockets STATIC connection.cc)
target_link_libraries(walrus_harness_sockets PUBLIC walrus_options)
target_include_directories(walrus_harness_sockets PUBLIC ${PROJECT_SOURCE_DIR})
walrus_use_precompiled_tests(walrus_harness_sockets)

# Real processes under test: used by tests/conformance and tests/cluster.
add_library(walrus_harness STATIC temp_dir.cc process.cc node.cc numbered_writer.cc certificates.cc)
target_link_libraries(walrus_harness PUBLIC walrus_harness_sockets nlohmann_json::nlohmann_json)
walrus_use_precompiled_tests(walrus_harness)
foreach(program walrusd walrus-cli)
  string(TOUPPER ${program} macro)
  string(MAKE_C_IDENTIFIER ${macro} macro)
  if(TARGET ${program})
    target_compile_definitions(walrus_harness PRIVATE ${macro}_BUILT="$<TARGET_FILE:${program}>")
    add_dependencies(walrus_harness ${program})
  else()
    target_compile_definitions(walrus_harness PRIVATE ${macro}_BUILT="")
  endif()
endforeach()

walrus_test(harness_test SOURCES harness_test.cc LIBS walrus_harness)
