# The client of `./dev bench kafka`. It is built where librdkafka-dev is installed.
pkg_check_modules(RDKAFKA QUIET IMPORTED_TARGET rdkafka)
if(NOT TARGET PkgConfig::RDKAFKA)
  message(STATUS "without kafka-load (librdkafka-dev)")
  return()
endif()
add_executable(kafka-load kafka_load.cc)
target_link_libraries(kafka-load PRIVATE walrus_bench walrus_base CLI11::CLI11 nlohmann_json::nlohmann_json PkgConfig::RDKAFKA)
walrus_compile_as(kafka-load cold)
