set(files ${PROJECT_SOURCE_DIR}/docs/reference/openapi.json)

option(WALRUS_CONSOLE "Build the web console into walrusd" ON)
if(WALRUS_CONSOLE)
  # Not cached, so that configuring again sees a Node.js that was installed meanwhile.
  find_program(node_program node NO_CACHE NO_CMAKE_FIND_ROOT_PATH)
  find_program(npm_program npm NO_CACHE NO_CMAKE_FIND_ROOT_PATH)
  execute_process(COMMAND ${node_program} --print process.versions.node OUTPUT_VARIABLE node_version OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT npm_program OR NOT node_version VERSION_GREATER_EQUAL 26)
    message(FATAL_ERROR "The console needs Node.js 26 or later, with npm. Found: ${node_program} ${node_version}, ${npm_program}. "
      "-DWALRUS_CONSOLE=OFF leaves the console out.")
  endif()

  # npm works on a copy: the source may be read-only, or shared with another build. packaging/list_libraries reads it, too.
  set(console ${PROJECT_SOURCE_DIR}/console)
  set(installed ${CMAKE_CURRENT_BINARY_DIR}/npm)
  set(copy ${installed}/console)

  set(manifests ${console}/package.json ${console}/package-lock.json ${console}/.npmrc)
  add_custom_command(OUTPUT ${installed}/node_modules/.complete DEPENDS ${manifests} VERBATIM COMMENT "Installing the console's packages"
    COMMAND ${CMAKE_COMMAND} -E copy ${manifests} ${installed}
    COMMAND ${CMAKE_COMMAND} -E chdir ${installed} ${npm_program} ci --omit=dev --prefer-offline --loglevel=error
    COMMAND ${CMAKE_COMMAND} -E touch ${installed}/node_modules/.complete)

  # The folders are named, since a search of all would enter a developer's node_modules.
  set(folders api decode pages styles ui)
  list(TRANSFORM folders PREPEND ${console}/)
  list(TRANSFORM folders APPEND /* OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE nested_sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER nested_sources INCLUDE REGEX "\\.(tsx?|css)$")
  list(REMOVE_ITEM nested_sources ${console}/api/schema.d.ts) # each lint writes it, and it has only types
  file(GLOB top_sources CONFIGURE_DEPENDS ${console}/*.ts ${console}/*.tsx)
  list(APPEND top_sources ${console}/package.json ${console}/tsconfig.json ${console}/.npmrc)
  set(bundle ${copy}/dist/main.js ${copy}/dist/main.css)
  add_custom_command(OUTPUT ${bundle} DEPENDS ${installed}/node_modules/.complete ${top_sources} ${nested_sources}
    VERBATIM COMMENT "Bundling the console"
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${copy}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${copy}
    COMMAND cp -R --no-preserve=mode ${top_sources} ${folders} ${copy}
    COMMAND ${CMAKE_COMMAND} -E chdir ${copy} ${npm_program} run --silent build)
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
