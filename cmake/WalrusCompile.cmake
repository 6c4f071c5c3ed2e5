# How each target is compiled: optimized or not, and with which precompiled header. A precompiled header fits one level of
# optimization only, so the two go together.
option(WALRUS_PRECOMPILED "Use precompiled headers (needs the component server)" OFF)
option(WALRUS_OPTIMIZE_ALL "Also optimize the modules that no record passes through" ON)

# walrus_precompiled(<kind> <header> [compile option...])
function(walrus_precompiled kind header)
  set(name walrus_precompiled_${kind})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/precompiled/empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/precompiled/empty.cc)
  target_link_libraries(${name} PRIVATE walrus_options fmt::fmt walrus_metadata_proto walrus_peer_proto)
  target_compile_options(${name} PRIVATE ${ARGN} "SHELL:-Xclang -fno-pch-timestamp")  # or ccache takes each for another one
  target_precompile_headers(${name} PRIVATE ${PROJECT_SOURCE_DIR}/cmake/precompiled/${header})
endfunction()

if(WALRUS_PRECOMPILED)
  walrus_precompiled(optimized product.h)
  walrus_precompiled(unoptimized product.h -O0)
  if(tests IN_LIST WALRUS_COMPONENTS)
    walrus_precompiled(test tests.h -O0)
    target_link_libraries(walrus_precompiled_test PRIVATE GTest::gtest GTest::gmock)
  endif()
endif()

# walrus_compile_as(<target> <kind>)
#   data_path   always optimized
#   cold        optimized only with WALRUS_OPTIMIZE_ALL: start-up, administration, command lines
#   test        never optimized (the code under test is)
function(walrus_compile_as target kind)
  if(kind STREQUAL data_path OR (kind STREQUAL cold AND WALRUS_OPTIMIZE_ALL))
    set(kind optimized)
  else()
    target_compile_options(${target} PRIVATE -O0)
    string(REPLACE cold unoptimized kind ${kind})
  endif()
  if(WALRUS_PRECOMPILED)
    target_precompile_headers(${target} REUSE_FROM walrus_precompiled_${kind})
    target_link_libraries(${target} PRIVATE fmt::fmt)
  endif()
endfunction()
