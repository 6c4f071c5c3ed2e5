walrus_module(object_store COLD PUBLIC walrus_io PRIVATE walrus_security nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
target_include_directories(walrus_object_store SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
