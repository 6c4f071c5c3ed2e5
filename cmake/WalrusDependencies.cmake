# Every dependency is a Debian 12 package (tools/dependencies.txt); libraft comes from bookworm-backports. Only those of
# WALRUS_COMPONENTS are looked for.
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
if(WALRUS_PORTABLE)
  add_library(fmt::fmt INTERFACE IMPORTED)
  target_compile_definitions(fmt::fmt INTERFACE FMT_HEADER_ONLY)
  set(Protobuf_USE_STATIC_LIBS ON)
else()
  find_package(fmt REQUIRED)
endif()

if(client IN_LIST WALRUS_COMPONENTS)
  find_package(OpenSSL 3 REQUIRED)
  find_package(nlohmann_json REQUIRED)
endif()

if(store IN_LIST WALRUS_COMPONENTS)
  find_package(Boost 1.81 REQUIRED CONFIG)
  pkg_check_modules(URING REQUIRED IMPORTED_TARGET liburing)
endif()

if(server IN_LIST WALRUS_COMPONENTS)
  find_package(Protobuf REQUIRED)
  find_package(CLI11 REQUIRED)
  find_path(TOMLPLUSPLUS_INCLUDE_DIR toml++/toml.h REQUIRED)  # its headers alone; Debian's CMake target links a library
  pkg_check_modules(CODECS REQUIRED IMPORTED_TARGET zlib snappy liblz4 libzstd)
  pkg_check_modules(CURL REQUIRED libcurl)  # its headers alone: src/http_client/libcurl.h
  pkg_check_modules(CJOSE REQUIRED IMPORTED_TARGET cjose)
  pkg_check_modules(RE2 REQUIRED re2)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
  pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)
  pkg_check_modules(RAFT REQUIRED IMPORTED_TARGET raft=0.22.1)
  if(WALRUS_PORTABLE)
    set_target_properties(PkgConfig::RAFT PROPERTIES INTERFACE_LINK_LIBRARIES ${RAFT_LIBDIR}/libraft.a)
    list(TRANSFORM RE2_LINK_LIBRARIES REPLACE "libre2\\.so$" libre2.a)
  endif()
endif()

if(tests IN_LIST WALRUS_COMPONENTS)
  find_package(GTest)
  find_package(benchmark)
endif()
