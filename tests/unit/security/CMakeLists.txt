walrus_test(security_test
  SOURCES base64_test.cc scram_test.cc tls_session_test.cc
  LIBS walrus_security walrus_harness OpenSSL::SSL)
