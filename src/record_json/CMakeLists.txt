walrus_module(record_json COLD PUBLIC walrus_base nlohmann_json::nlohmann_json PRIVATE walrus_security)
