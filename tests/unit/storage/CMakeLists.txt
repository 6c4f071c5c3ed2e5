file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER sources EXCLUDE REGEX "_main\\.cc$")
walrus_test(storage_test SOURCES ${sources} LIBS walrus_client_batches PkgConfig::CODECS)
target_compile_definitions(storage_test PRIVATE WALRUS_GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/golden")

# ./dev sim --crash-points
add_executable(walrus-crash-points crash_points_main.cc crash_points.cc)
target_include_directories(walrus-crash-points PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(walrus-crash-points PRIVATE walrus_options walrus_storage GTest::gtest CLI11::CLI11)
walrus_compile_as(walrus-crash-points test)

walrus_test(storage_allocations_test SOURCES allocations_main.cc LIBS walrus_storage)
