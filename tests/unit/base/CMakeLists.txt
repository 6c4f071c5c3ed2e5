file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(base_test SOURCES ${sources} LIBS walrus_base walrus_crash_report)
target_compile_definitions(base_test PRIVATE WALRUS_DOCS_DIR="${PROJECT_SOURCE_DIR}/docs")
