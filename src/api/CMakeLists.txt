walrus_module(api COLD PUBLIC walrus_admin PRIVATE nlohmann_json::nlohmann_json)
