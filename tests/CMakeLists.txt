# Unit tests by module, then the suites that need whole processes.
file(GLOB suites RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS unit/*/CMakeLists.txt */CMakeLists.txt)
if(WALRUS_SANITIZE OR CMAKE_CROSSCOMPILING)
  list(FILTER suites EXCLUDE REGEX "^(unit/bench|budget|chaos)/")
endif()
foreach(suite ${suites})
  get_filename_component(directory ${suite} DIRECTORY)
  add_subdirectory(${directory})
endforeach()
