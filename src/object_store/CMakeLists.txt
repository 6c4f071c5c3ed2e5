walrus_module(object_store COLD PUBLIC walrus_io PRIVATE walrus_security Boost::headers nlohmann_json::nlohmann_json)
