# Precompiled headers: parsing is most of the time of a build. There are three sets, each with the one before it:
#   standard  the standard library
#   cluster   the metadata and the protocols, for rooms that use them
#   node      the broker, for it and the rooms above
# Each exists once more with GoogleTest, for test programs, whose own sources are not optimized (what they test is). A file
# must name what it uses all the same: ./dev lint reads it without them (WALRUS_PRECOMPILED=OFF).
option(WALRUS_PRECOMPILED "Use precompiled headers" ${PROJECT_IS_TOP_LEVEL})

set(standard_headers <algorithm> <array> <atomic> <chrono> <cstdint> <deque> <expected> <functional> <map> <memory> <mutex>
  <optional> <ranges> <set> <span> <string> <string_view> <thread> <unordered_map> <utility> <vector> <fmt/format.h>)
set(cluster_headers ${standard_headers} <base/log.h> <io/file.h> <io/message.h> <io/transport.h>
  <metadata/metadata_client.h> <peer.pb.h> <protocol/text.h>)
set(node_headers ${cluster_headers} <broker/broker.h>)
set(test_headers <filesystem> <fstream> <gtest/gtest.h> <gmock/gmock.h> ${PROJECT_SOURCE_DIR}/tests/harness/precompiled_json.h)

if(WALRUS_PRECOMPILED)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/precompiled/empty.cc CONTENT "")
  foreach(set standard cluster node)
    foreach(name walrus_precompiled_${set} walrus_precompiled_${set}_tests)
      add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/precompiled/empty.cc)
      target_link_libraries(${name} PRIVATE walrus_options fmt::fmt)
      if(NOT set STREQUAL standard)
        target_link_libraries(${name} PRIVATE walrus_metadata_proto walrus_peer_proto)
      endif()
      target_compile_options(${name} PRIVATE SHELL:-Xclang\ -fno-pch-timestamp)  # or ccache takes each for another one
      target_precompile_headers(${name} PRIVATE ${${set}_headers})
    endforeach()
    target_link_libraries(walrus_precompiled_${set}_tests PRIVATE GTest::gtest GTest::gmock)
    target_compile_options(walrus_precompiled_${set}_tests PRIVATE -O0)
    target_precompile_headers(walrus_precompiled_${set}_tests PRIVATE ${test_headers})
  endforeach()
endif()

# walrus_use_precompiled(<target> [_tests]), after its libraries are named: they decide which set it gets.
function(walrus_use_precompiled target)
  if(NOT WALRUS_PRECOMPILED)
    return()
  endif()
  get_target_property(libraries ${target} LINK_LIBRARIES)
  if(CMAKE_UNITY_BUILD OR target STREQUAL walrus_cli)  # too few of their sources would share a larger one
    set(set standard)
  elseif("${target};${libraries};" MATCHES "walrus_(broker|kafka|net|server|sim);")
    set(set node)
  elseif("${target};${libraries};" MATCHES "walrus_(metadata|admin|producers|groups|leader|coordinator|controller);")
    set(set cluster)
  else()
    set(set standard)
  endif()
  target_precompile_headers(${target} REUSE_FROM walrus_precompiled_${set}${ARGN})
  target_link_libraries(${target} PRIVATE fmt::fmt)
endfunction()

# A test program, or what one is made of.
function(walrus_use_precompiled_tests target)
  target_compile_options(${target} PRIVATE -O0)
  walrus_use_precompiled(${target} _tests)
endfunction()
