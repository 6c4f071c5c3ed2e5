file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(producers_test SOURCES ${sources} LIBS walrus_text nlohmann_json::nlohmann_json)
target_compile_definitions(producers_test PRIVATE WALRUS_GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/golden")
