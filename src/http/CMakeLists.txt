set(files ${PROJECT_SOURCE_DIR}/docs/reference/openapi.json)

# The console is bundled from Debian's packages alone (console/README.md).
option(WALRUS_CONSOLE "Build the web console into walrusd" ON)
if(WALRUS_CONSOLE)
  find_program(ESBUILD esbuild REQUIRED)
  set(console ${PROJECT_SOURCE_DIR}/console)
  set(bundle ${CMAKE_CURRENT_BINARY_DIR}/main.js ${CMAKE_CURRENT_BINARY_DIR}/main.css)
  file(GLOB_RECURSE console_sources CONFIGURE_DEPENDS ${console}/*.ts ${console}/*.tsx ${console}/*.css)
  add_custom_command(OUTPUT ${bundle} DEPENDS ${console_sources} VERBATIM COMMENT "Bundling the console"
    COMMAND ${CMAKE_COMMAND} -E env NODE_PATH=/usr/share/nodejs ${ESBUILD} ${console}/main.tsx --bundle --minify --jsx=automatic
      --target=es2020 --log-level=warning "--define:process.env.NODE_ENV=\"production\"" --tsconfig=${console}/tsconfig.base.json
      --outdir=${CMAKE_CURRENT_BINARY_DIR})
  list(APPEND files ${bundle} ${console}/index.html ${console}/icon.svg)
endif()

list(JOIN files "," joined)
add_custom_command(OUTPUT files.cc DEPENDS ${files} ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUT=files.cc -DFILES=${joined} -P ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake)
# A library of its own, so that a change of the console compiles nothing else.
add_library(walrus_http_files STATIC files.cc)
target_link_libraries(walrus_http_files PRIVATE walrus_options)
set_target_properties(walrus_http_files PROPERTIES UNITY_BUILD OFF EXPORT_COMPILE_COMMANDS OFF)

walrus_module(http COLD PUBLIC walrus_stats walrus_net walrus_consumer_groups walrus_record_json PRIVATE walrus_http_files)
