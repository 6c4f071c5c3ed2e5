# Bounds on the memory of a real node. A sanitizer's own memory would hide them.
if(WALRUS_SANITIZE)
  return()
endif()
add_library(walrus_stalled_disk MODULE stalled_disk.cc)
target_link_libraries(walrus_stalled_disk PRIVATE walrus_options ${CMAKE_DL_LIBS})
walrus_process_test(memory_test TIMEOUT 300 SOURCES memory_test.cc LABELS slow)
add_dependencies(memory_test walrus_stalled_disk)
target_compile_definitions(memory_test PRIVATE STALLED_DISK="$<TARGET_FILE:walrus_stalled_disk>")
