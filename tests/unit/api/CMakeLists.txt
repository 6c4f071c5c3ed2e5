walrus_test(api_test SOURCES shared_forms_test.cc LIBS walrus_api nlohmann_json::nlohmann_json)
