# The engine as a library: threads, names, cursors and retention round src/storage. Headers that are installed are in
# include/walrus.
walrus_module(embedded PUBLIC walrus_storage PRIVATE Threads::Threads)
target_include_directories(walrus_embedded PUBLIC ${PROJECT_SOURCE_DIR}/include)
walrus_package(store DESCRIPTION "Durable message log inside a program" HEADERS include
  MODULES base io storage embedded LIBS isal uring PC_REQUIRES libisal liburing)
