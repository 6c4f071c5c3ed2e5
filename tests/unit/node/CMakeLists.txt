walrus_test(node_test SOURCES node_table_test.cc overload_watch_test.cc LIBS walrus_node)
