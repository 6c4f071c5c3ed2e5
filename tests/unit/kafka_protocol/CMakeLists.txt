file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
walrus_test(kafka_protocol_test SOURCES ${sources} LIBS walrus_kafka_protocol)
