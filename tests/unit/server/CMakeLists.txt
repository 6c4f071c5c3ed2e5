walrus_test(server_test
  SOURCES config_test.cc identity_test.cc kafka_listeners_test.cc listen_host_test.cc
    setting_names_test.cc
  LIBS walrus_server nlohmann_json::nlohmann_json)
