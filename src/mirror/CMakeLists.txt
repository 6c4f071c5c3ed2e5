walrus_module(mirror PUBLIC walrus_kafka)
