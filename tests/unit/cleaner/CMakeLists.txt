file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(cleaner_test SOURCES ${sources} LIBS walrus_cleaner walrus_controller PkgConfig::CODECS)
target_compile_definitions(cleaner_test PRIVATE WALRUS_GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/golden")
