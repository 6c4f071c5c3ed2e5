walrus_room(bench PUBLIC walrus_client walrus_protocol PRIVATE walrus_base walrus_security walrus_store Threads::Threads CLI11::CLI11
  nlohmann_json::nlohmann_json PkgConfig::URING)
get_target_property(sources walrus_bench SOURCES)
list(FILTER sources EXCLUDE REGEX "/(micro|kafka)/")  # programs of their own
set_target_properties(walrus_bench PROPERTIES SOURCES "${sources}")
target_include_directories(walrus_bench PUBLIC ${PROJECT_SOURCE_DIR})
# A peer of the engine benchmark only; without it those rows are skipped, and say so.
find_package(RocksDB QUIET CONFIG)
if(TARGET RocksDB::rocksdb-shared)
  target_compile_definitions(walrus_bench PRIVATE WALRUS_HAVE_ROCKSDB)
  target_link_libraries(walrus_bench PRIVATE RocksDB::rocksdb-shared)
else()
  message(STATUS "walrus-bench engine: without RocksDB (librocksdb-dev)")
endif()
add_executable(walrus-bench main.cc)
target_link_libraries(walrus-bench PRIVATE walrus_bench)
install(TARGETS walrus-bench RUNTIME)
add_subdirectory(micro)
add_subdirectory(kafka)
