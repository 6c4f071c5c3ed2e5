# Kafka's protocol against real nodes, also requests that a client library would not send.
walrus_python_tests()
