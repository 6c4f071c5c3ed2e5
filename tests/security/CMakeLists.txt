# TLS, users and rights as operators and their programs use them, against real nodes.
walrus_process_test(secured_test TIMEOUT 300
  SOURCES secured_node_test.cc kafka_logins_test.cc change_to_tls_test.cc)
target_compile_definitions(secured_test PRIVATE WALRUS_SECURITY_TESTS="${CMAKE_CURRENT_SOURCE_DIR}")
walrus_command_test(tools.security_examples COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/document_test NEEDS walrusd walrus-cli
  PROPERTIES TIMEOUT 120 ENVIRONMENT "WALRUS_PROGRAMS=$<TARGET_FILE_DIR:walrusd>:$<TARGET_FILE_DIR:walrus-cli>")
