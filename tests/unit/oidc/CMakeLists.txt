file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(oidc_test SOURCES ${sources} LIBS walrus_oidc)
target_compile_definitions(oidc_test PRIVATE WALRUS_CORPUS_DIR="${PROJECT_SOURCE_DIR}/tests/fuzz/oidc/corpus")
