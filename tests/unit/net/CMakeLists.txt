add_library(walrus_raw_client STATIC raw_client.cc)
target_link_libraries(walrus_raw_client PUBLIC walrus_net)
target_include_directories(walrus_raw_client PUBLIC ${PROJECT_SOURCE_DIR})
walrus_compile_as(walrus_raw_client test)

file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
list(FILTER sources EXCLUDE REGEX "receive_buffer_test")
walrus_test(net_test SOURCES ${sources} LIBS walrus_text walrus_raw_client LABELS threads)
# It replaces setsockopt().
walrus_test(receive_buffer_test SOURCES receive_buffer_test.cc LIBS walrus_raw_client)
