# Programs made for Apache Kafka against real nodes: Debian's kcat (librdkafka), and kafka-python.
walrus_process_test(kafka_clients_test TIMEOUT 300 SOURCES kcat_test.cc kafka_python_test.cc kafka_cluster_test.cc)
target_compile_definitions(kafka_clients_test PRIVATE WALRUS_KAFKA_TESTS="${CMAKE_CURRENT_SOURCE_DIR}")
