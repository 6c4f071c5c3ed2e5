walrus_fuzz(fuzz_connection SOURCES connection_fuzz.cc LIBS walrus_server walrus_harness OpenSSL::SSL
  CORPUS corpus/connection)
