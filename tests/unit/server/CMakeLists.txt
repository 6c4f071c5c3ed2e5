walrus_test(server_test
  SOURCES config_test.cc identity_test.cc kafka_listeners_test.cc last_addresses_test.cc listen_host_test.cc
    process_limits_test.cc setting_names_test.cc sized_settings_test.cc
  LIBS walrus_server walrus_harness nlohmann_json::nlohmann_json)
