file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(producers_test SOURCES ${sources} LIBS walrus_text nlohmann_json::nlohmann_json)
