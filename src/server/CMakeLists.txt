walrus_module(server COLD
  PUBLIC walrus_node walrus_http walrus_oidc walrus_schema_registry
  PRIVATE walrus_crash_report walrus_settings CLI11::CLI11 nlohmann_json::nlohmann_json)

add_executable(walrusd main.cc)
target_link_libraries(walrusd PRIVATE walrus_server)
walrus_compile_as(walrusd cold)
# Buffers of batches come and go by the hundred thousand a second (docs/performance.md). Sanitizers bring their own.
if(NOT WALRUS_SANITIZE)
  target_link_libraries(walrusd PRIVATE PkgConfig::JEMALLOC)
endif()
install(TARGETS walrusd COMPONENT server)
