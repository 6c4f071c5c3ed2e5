walrus_module(mirror COLD PUBLIC walrus_kafka)
