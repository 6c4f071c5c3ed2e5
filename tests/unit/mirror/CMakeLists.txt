file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
walrus_test(mirror_test SOURCES ${sources} LIBS walrus_mirror PkgConfig::CODECS)
