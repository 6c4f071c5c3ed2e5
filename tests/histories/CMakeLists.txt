# The runs need packages from registries, so they are left to ./dev chaos. Here the checks meet corrupted histories.
walrus_command_test(histories.checks COMMAND python3 -B -m unittest --verbose checks_test
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 120 LABELS unit)
walrus_command_test(histories.deadlocks COMMAND python3 -B -m unittest --verbose deadlocks_test
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 120 LABELS unit)
