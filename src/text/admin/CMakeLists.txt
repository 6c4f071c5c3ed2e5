walrus_module(text_admin COLD PUBLIC walrus_api PRIVATE nlohmann_json::nlohmann_json)
