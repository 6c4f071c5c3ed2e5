# The examples as somebody else would build them: in the tree against the libraries' targets, outside of it against the
# installed packages (see tests/package).
cmake_minimum_required(VERSION 4.4)
project(walrus_examples LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none
if(NOT TARGET walrus::store)
  find_package(walrus REQUIRED COMPONENTS store client)
endif()
add_executable(walrus-example-orders orders.cc)
target_link_libraries(walrus-example-orders PRIVATE walrus::store)
add_executable(walrus-example-events events.cc)
target_link_libraries(walrus-example-events PRIVATE walrus::client)
