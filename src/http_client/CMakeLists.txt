walrus_module(http_client COLD PUBLIC walrus_base PRIVATE walrus_security ${CMAKE_DL_LIBS})
target_include_directories(walrus_http_client SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
