walrus_test(record_json_test SOURCES record_test.cc LIBS walrus_record_json nlohmann_json::nlohmann_json)
