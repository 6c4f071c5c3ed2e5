# How each target is compiled: how far it is optimized, and with which precompiled header. A precompiled header fits one level
# of optimization only, so the two go together.
option(WALRUS_PRECOMPILED "Use precompiled headers (needs the component server)" OFF)
option(WALRUS_OPTIMIZE_ALL "Also optimize the modules that no record passes through" ON)

# -Og takes hardly longer than -O0, since it drops most of the standard library's little functions before it generates code.
if(NOT WALRUS_OPTIMIZE_ALL)
  set(WALRUS_FLAGS_cold -Og)
endif()
set(WALRUS_FLAGS_test -O0 -Wno-dangling-else)  # the warning is for each EXPECT after an if

# walrus_precompiled(<kind> <header>)
function(walrus_precompiled kind header)
  set(name walrus_precompiled_${kind})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/precompiled/empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/precompiled/empty.cc)
  target_link_libraries(${name} PRIVATE walrus_options fmt::fmt walrus_metadata_proto walrus_peer_proto)
  target_compile_options(${name} PRIVATE ${WALRUS_FLAGS_${kind}})
  target_precompile_headers(${name} PRIVATE ${PROJECT_SOURCE_DIR}/cmake/precompiled/${header})
endfunction()

if(WALRUS_PRECOMPILED)
  walrus_precompiled(data_path product.h)
  walrus_precompiled(cold cold.h)
  if(tests IN_LIST WALRUS_COMPONENTS)
    walrus_precompiled(test tests.h)
    target_link_libraries(walrus_precompiled_test PRIVATE GTest::gtest GTest::gmock)
  endif()
endif()

# walrus_compile_as(<target> <kind>)
#   data_path   always optimized
#   cold        fully optimized only with WALRUS_OPTIMIZE_ALL: metadata, background work, administration, command lines
#   test        never optimized (the code under test is)
function(walrus_compile_as target kind)
  target_compile_options(${target} PRIVATE ${WALRUS_FLAGS_${kind}})
  if(WALRUS_PRECOMPILED)
    target_precompile_headers(${target} REUSE_FROM walrus_precompiled_${kind})
    # GCC uses the header only with the macros that it was compiled with.
    target_link_libraries(${target} PRIVATE fmt::fmt $<$<STREQUAL:${kind},test>:$<COMPILE_ONLY:GTest::gtest>>)
  endif()
endfunction()
