# The installed packages, used from outside of the tree.
set(installed walrusd walrus-cli walrus_store_package walrus_client_package)
walrus_command_test(packages NEEDS ${installed}
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packages_test ${CMAKE_BINARY_DIR} ${PROJECT_SOURCE_DIR} ${CMAKE_CXX_COMPILER}
  PROPERTIES TIMEOUT 300 COST 100 LABELS unit,slow)
walrus_command_test(packages.client_page COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/client_page_test ${CMAKE_BINARY_DIR} NEEDS ${installed}
  PROPERTIES TIMEOUT 300 COST 100 LABELS unit,slow)
