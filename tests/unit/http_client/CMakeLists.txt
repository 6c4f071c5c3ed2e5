walrus_test(http_client_test SOURCES url_test.cc LIBS walrus_http_client)
