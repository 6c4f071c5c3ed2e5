# A module is a static library walrus_<module> made of every .cc below src/<module> (files of tests live in tests/).
# Links are PRIVATE where the headers allow it: a module cannot use what it does not name.

add_library(walrus_options INTERFACE)
target_include_directories(walrus_options INTERFACE ${PROJECT_SOURCE_DIR}/src)
target_compile_features(walrus_options INTERFACE cxx_std_23)
target_compile_definitions(walrus_options INTERFACE BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION)
# GCC gives two of these warnings without cause: for a protected destructor in a class with a friend, and for each coroutine.
set(is_clang $<CXX_COMPILER_ID:Clang>)
target_compile_options(walrus_options INTERFACE -Wall -Wextra -Wno-missing-field-initializers $<${is_clang}:-Wnon-virtual-dtor>
  -Woverloaded-virtual -Wimplicit-fallthrough $<${is_clang}:-Wzero-as-null-pointer-constant> -fno-omit-frame-pointer
  $<$<BOOL:${WALRUS_WERROR}>:-Werror>)
# The libraries link into shared objects. Programs get the flag, too, since they share precompiled headers with them.
target_compile_options(walrus_options INTERFACE -fPIC)
if(NOT CMAKE_UNITY_BUILD)  # a name of one file in another one means nothing there
  target_compile_options(walrus_options INTERFACE -Wshadow)
elseif(CMAKE_CXX_COMPILER_ID STREQUAL GNU)  # it takes the joined sources for headers, and warns of their local types
  target_compile_options(walrus_options INTERFACE -Wno-subobject-linkage)
endif()
if(WALRUS_SANITIZE)
  # Not, at each access to a member, what AddressSanitizer finds when it goes wrong: a quarter of the compiler's time.
  set(WALRUS_SANITIZER_FLAGS -fsanitize=${WALRUS_SANITIZE} -fno-sanitize-recover=all
    -fno-sanitize=null,object-size,vptr,function,pointer-overflow)
  # These builds take longer to compile than to run, TSan's by far. So they get a quicker code generator, and TSan less inlining.
  list(APPEND WALRUS_SANITIZER_FLAGS "SHELL:-mllvm -fast-isel")
  if(WALRUS_SANITIZE STREQUAL thread)
    list(APPEND WALRUS_SANITIZER_FLAGS "SHELL:-mllvm -inline-threshold=25")
  endif()
  target_compile_options(walrus_options INTERFACE ${WALRUS_SANITIZER_FLAGS})
  target_link_options(walrus_options INTERFACE -fsanitize=${WALRUS_SANITIZE})
endif()
if(WALRUS_FUZZ)
  target_compile_options(walrus_options INTERFACE -fsanitize=fuzzer-no-link)
endif()

include(WalrusCompile)

# walrus_module(<name> [COLD] [PUBLIC lib...] [PRIVATE lib...] [WITHOUT file...]): a COLD module is neither on the data path nor
# busy in the simulator (see walrus_compile_as). The files WITHOUT belong to another library.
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

# Protobuf messages of a module, as walrus_<name>_proto; generated headers are included as "<file>.pb.h".
function(walrus_proto name)
  add_library(walrus_${name}_proto STATIC)
  set_target_properties(walrus_${name}_proto PROPERTIES UNITY_BUILD OFF)
  protobuf_generate(TARGET walrus_${name}_proto LANGUAGE cpp PROTOS ${ARGN}
    IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR} PROTOC_OUT_DIR ${CMAKE_CURRENT_BINARY_DIR})
  target_include_directories(walrus_${name}_proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_compile_features(walrus_${name}_proto PUBLIC cxx_std_23)
  target_link_libraries(walrus_${name}_proto PUBLIC protobuf::libprotobuf)
  target_compile_options(walrus_${name}_proto PRIVATE ${WALRUS_SANITIZER_FLAGS})
endfunction()
