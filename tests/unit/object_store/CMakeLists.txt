file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(object_store_test SOURCES ${sources} ${PROJECT_SOURCE_DIR}/tests/harness/temp_dir.cc LIBS walrus_object_store)
