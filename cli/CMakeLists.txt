walrus_module(cli COLD PUBLIC walrus_client walrus_record_json PRIVATE walrus_base walrus_health walrus_settings walrus_security walrus_protocol walrus_client_batches walrus_metadata walrus_backup_format walrus_embedded
  walrus_http_client walrus_schema_registry CLI11::CLI11 PkgConfig::EDIT)
add_executable(walrus-cli main.cc)
target_link_libraries(walrus-cli PRIVATE walrus_cli walrus_base walrus_crash_report)
walrus_compile_as(walrus-cli cold)
# It reads the metadata, but is no member of the Raft group: without this it would need libraft where it runs.
target_link_options(walrus-cli PRIVATE LINKER:--as-needed)
target_include_directories(walrus_cli PUBLIC ${PROJECT_SOURCE_DIR})
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME cli)
install(TARGETS walrus-cli RUNTIME)

# Completion and manual page come out of the program itself.
foreach(kind bash zsh man)
  set(file ${CMAKE_CURRENT_BINARY_DIR}/walrus-cli.${kind})
  add_custom_command(OUTPUT ${file} COMMAND walrus-cli completion ${kind} > ${file} DEPENDS walrus-cli VERBATIM)
  list(APPEND completions ${file})
endforeach()
add_custom_target(walrus-cli-completions ALL DEPENDS ${completions})
include(GNUInstallDirs)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/walrus-cli.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
  RENAME walrus-cli)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/walrus-cli.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions
  RENAME _walrus-cli)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/walrus-cli.man DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 RENAME walrus-cli.1)
