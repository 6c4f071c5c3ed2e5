# The C++ client. Headers below include/ stand on the standard library alone: they are what gets installed.
walrus_module(client PRIVATE walrus_base walrus_protocol walrus_security nlohmann_json::nlohmann_json)
target_include_directories(walrus_client PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
walrus_package(client DESCRIPTION "Client of a Walrus cluster" HEADERS client/include
  MODULES base protocol security client LIBS isal ssl crypto PC_REQUIRES libisal libssl)
