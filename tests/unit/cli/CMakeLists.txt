walrus_test(cli_test
  SOURCES program.cc terminal.cc fake_log.cc shell_line_test.cc line_reader_test.cc progress_test.cc command_line_test.cc one_off_test.cc
    shell_test.cc terminal_test.cc produce_test.cc consume_test.cc reading_test.cc closed_reader_test.cc place_test.cc
    text_decoder_test.cc address_variable_test.cc address_test.cc inspect_test.cc
    node_command_test.cc group_command_test.cc completion_test.cc top_test.cc decode_test.cc
  LIBS walrus_cli walrus_client walrus_fake_server walrus_storage walrus_store_test_support nlohmann_json::nlohmann_json)
target_compile_definitions(cli_test PRIVATE WALRUS_PROGRAM="$<TARGET_FILE:walrus-cli>")
add_dependencies(cli_test walrus-cli)
