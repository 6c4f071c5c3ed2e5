cmake_minimum_required(VERSION 3.25...4.4)  # written for 4.4; packages and the image are built with Debian 12's
project(walrus VERSION 0.5.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are no C++ modules, and the scan would turn off unity builds
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)

option(WALRUS_WERROR "Treat warnings as errors" OFF)
option(WALRUS_FUZZ "Build the libFuzzer targets' fuzzing binaries" OFF)
set(WALRUS_SANITIZE "" CACHE STRING "Sanitizers for -fsanitize=, e.g. address,undefined or thread")
option(WALRUS_PORTABLE "For packages: link statically what differs between releases of Debian" OFF)
option(WALRUS_RELEASE "This build is the release of its version; any other has the suffix -dev" OFF)
set(WALRUS_VERSION ${PROJECT_VERSION})
if(NOT WALRUS_RELEASE)
  string(APPEND WALRUS_VERSION -dev)
endif()
if(PROJECT_IS_TOP_LEVEL)
  set(WALRUS_COMPONENTS client store server tests CACHE STRING "What is built")
elseif(NOT DEFINED WALRUS_COMPONENTS)  # as part of another project (FetchContent), which may name one of the two
  set(WALRUS_COMPONENTS client store)
endif()

if(WALRUS_PORTABLE AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)  # protection of the control flow, as in Debian's packages
  add_compile_options(-fcf-protection)
elseif(WALRUS_PORTABLE AND CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  add_compile_options(-mbranch-protection=standard)
endif()

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(WalrusDependencies)
include(WalrusModules)
include(WalrusPackage)

set(parts src/base)
if(store IN_LIST WALRUS_COMPONENTS)
  list(APPEND parts src/io src/storage src/embedded)
endif()
if(client IN_LIST WALRUS_COMPONENTS)
  list(APPEND parts src/security src/protocol client)
endif()
if(server IN_LIST WALRUS_COMPONENTS)
  foreach(module settings replication raft metadata access sealed producers transactions cursors leader admin broker consumer_groups
          controller cleaner http_client object_store backup/format backup/service
          record_json schema_registry oidc net api text kafka_protocol kafka mirror health stats http node server)
    list(APPEND parts src/${module})
  endforeach()
  list(APPEND parts cli)
endif()
if(tests IN_LIST WALRUS_COMPONENTS)
  enable_testing()
  include(WalrusTests)
  if(NOT WALRUS_SANITIZE AND NOT CMAKE_CROSSCOMPILING)  # sanitizers and emulation would falsify what measures a node
    list(APPEND parts bench examples)
  endif()
  list(APPEND parts tests)
endif()
foreach(part ${parts})
  add_subdirectory(${part})
endforeach()
