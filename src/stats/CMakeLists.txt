walrus_proto(stats cold stats.proto)
walrus_module(stats COLD PUBLIC walrus_api walrus_broker walrus_health walrus_net walrus_stats_proto nlohmann_json::nlohmann_json)
