file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(backup_test SOURCES ${sources} LIBS walrus_backup_service)
