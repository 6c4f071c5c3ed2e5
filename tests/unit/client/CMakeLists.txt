add_library(walrus_fake_server STATIC fake_server.cc)
target_link_libraries(walrus_fake_server PUBLIC walrus_harness_sockets walrus_protocol Threads::Threads)
walrus_compile_as(walrus_fake_server test)
walrus_test(client_test SOURCES endpoint_test.cc connection_test.cc client_test.cc batch_queue_test.cc partitions_test.cc producer_test.cc resume_test.cc LABELS threads LIBS walrus_client walrus_fake_server)
# Not under TSan, which does not know threads that a child of a fork() starts.
walrus_test(client_fork_test SOURCES descriptors_test.cc fork_test.cc misuse_test.cc LIBS walrus_client walrus_fake_server)
