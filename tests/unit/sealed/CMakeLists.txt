walrus_test(sealed_test SOURCES sealed_reader_test.cc LIBS walrus_sealed)
