# Data and programs of released versions. rolling_test needs their walrusd: ./dev upgrade builds it.
add_executable(released_store_program store_program.cc)
target_link_libraries(released_store_program PRIVATE walrus::store)
add_test(NAME upgrade.released_data COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released_data_test $<TARGET_FILE:walrusd>
  $<TARGET_FILE:released_store_program>)
set_tests_properties(upgrade.released_data PROPERTIES TIMEOUT 300 PROCESSORS 2 COST 10 LABELS process
  ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness)
