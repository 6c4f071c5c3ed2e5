# The simulator replaces this file's object by one with planted bugs.
set_source_files_properties(handlers/offsets.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
walrus_module(kafka PUBLIC walrus_kafka_protocol walrus_broker walrus_admin walrus_consumer_groups walrus_net)
