walrus_module(admin COLD PUBLIC walrus_metadata walrus_access walrus_protocol PRIVATE nlohmann_json::nlohmann_json)
target_link_libraries(walrus_admin PRIVATE ${RE2_LINK_LIBRARIES})  # its flags would ask for C++11
