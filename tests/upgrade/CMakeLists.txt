# Data and programs of released versions. rolling_test needs their walrusd: ./dev upgrade builds it.
add_executable(released_store_program store_program.cc)
target_link_libraries(released_store_program PRIVATE walrus_options walrus::store)
walrus_compile_as(released_store_program test)
walrus_command_test(upgrade.released_data COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released_data_test $<TARGET_FILE:walrusd>
  $<TARGET_FILE:released_store_program> NEEDS walrusd released_store_program
  PROPERTIES TIMEOUT 300 PROCESSORS 2 COST 10 LABELS process
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR}/tests/differential)
