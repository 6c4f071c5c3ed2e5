# A module is a static library walrus_<module> made of every .cc below src/<module> (files of tests live in tests/).
# Links are PRIVATE where the headers allow it: a module cannot use what it does not name.

add_library(walrus_options INTERFACE)
target_include_directories(walrus_options INTERFACE ${PROJECT_SOURCE_DIR}/src)
target_compile_features(walrus_options INTERFACE cxx_std_23)
target_compile_definitions(walrus_options INTERFACE BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION)
target_compile_options(walrus_options INTERFACE -Wall -Wextra -Wno-missing-field-initializers -Woverloaded-virtual
  -Wimplicit-fallthrough -fno-omit-frame-pointer $<$<BOOL:${WALRUS_WERROR}>:-Werror>)
# The libraries link into shared objects. Programs get the flag, too, since they share precompiled headers with them.
target_compile_options(walrus_options INTERFACE -fPIC)
# The optimizer gives this warning for impossible paths in Boost's small_vector.
target_compile_options(walrus_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overread>)
if(WALRUS_OPTIMIZE_ALL OR WALRUS_SANITIZE)  # and in these builds this one, for the unused half of a std::expected
  target_compile_options(walrus_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()
if(CMAKE_UNITY_BUILD)  # GCC takes the joined sources for headers, and warns of their local types
  target_compile_options(walrus_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
else()
  target_compile_options(walrus_options INTERFACE -Wshadow=local)
endif()
if(WALRUS_SANITIZE)
  # Not, at each access to a member, what AddressSanitizer finds when it goes wrong: a quarter of the compiler's time.
  set(WALRUS_SANITIZER_FLAGS -fsanitize=${WALRUS_SANITIZE} -fno-sanitize-recover=all
    -fno-sanitize=null,object-size,vptr,pointer-overflow)
  target_compile_options(walrus_options INTERFACE ${WALRUS_SANITIZER_FLAGS})
  target_link_options(walrus_options INTERFACE -fsanitize=${WALRUS_SANITIZE})
endif()
if(WALRUS_FUZZ)
  target_compile_options(walrus_options INTERFACE -fsanitize=fuzzer-no-link)
endif()

include(WalrusCompile)

# walrus_module(<name> [COLD] [PUBLIC lib...] [PRIVATE lib...] [WITHOUT file...]): no record passes through a COLD module
# on its way from a producer to a consumer (see walrus_compile_as). The files WITHOUT belong to another library.
function(walrus_module name)
  cmake_parse_arguments(ARG "COLD" "" "PUBLIC;PRIVATE;WITHOUT" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
  list(TRANSFORM ARG_WITHOUT PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  list(REMOVE_ITEM sources ${ARG_WITHOUT})
  add_library(walrus_${name} STATIC ${sources})
  target_link_libraries(walrus_${name} PUBLIC walrus_options ${ARG_PUBLIC} PRIVATE ${ARG_PRIVATE})
  if(ARG_COLD)
    walrus_compile_as(walrus_${name} cold)
  else()
    walrus_compile_as(walrus_${name} data_path)
  endif()
endfunction()

# walrus_proto(<name> data_path|cold file...): the Protobuf messages of a module, as walrus_<name>_proto. Generated headers are
# included as "<file>.pb.h".
function(walrus_proto name kind)
  add_library(walrus_${name}_proto STATIC)
  set_target_properties(walrus_${name}_proto PROPERTIES UNITY_BUILD OFF)
  protobuf_generate(TARGET walrus_${name}_proto LANGUAGE cpp PROTOS ${ARGN}
    IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR} PROTOC_OUT_DIR ${CMAKE_CURRENT_BINARY_DIR})
  target_include_directories(walrus_${name}_proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_compile_features(walrus_${name}_proto PUBLIC cxx_std_23)
  target_link_libraries(walrus_${name}_proto PUBLIC protobuf::libprotobuf)
  target_compile_options(walrus_${name}_proto PRIVATE ${WALRUS_SANITIZER_FLAGS} ${WALRUS_FLAGS_${kind}})
endfunction()
