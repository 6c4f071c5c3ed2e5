# The runs need root and packages from registries, so they are left to ./dev chaos --links.
walrus_command_test(links.ledger COMMAND python3 -B -m unittest --verbose ledger_test
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 120 LABELS unit)
