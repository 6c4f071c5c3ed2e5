# Bounds on the memory of a real node. A sanitizer's own memory would hide them.
if(WALRUS_SANITIZE)
  return()
endif()
walrus_process_test(memory_test TIMEOUT 300 SOURCES memory_test.cc LIBS walrus_harness_disk LABELS slow)
