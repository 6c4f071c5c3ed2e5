walrus_test(http_test SOURCES parsers_test.cc guard_test.cc parameters_test.cc tokens_test.cc LIBS walrus_http)
