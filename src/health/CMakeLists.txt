walrus_module(health COLD PUBLIC walrus_base nlohmann_json::nlohmann_json)
