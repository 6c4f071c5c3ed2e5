# The installed packages, used from outside of the tree.
add_test(NAME packages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packages_test
  ${CMAKE_BINARY_DIR} ${PROJECT_SOURCE_DIR} ${CMAKE_CXX_COMPILER} "${CMAKE_EXE_LINKER_FLAGS}")
set_tests_properties(packages PROPERTIES TIMEOUT 300 COST 100 LABELS "unit,slow")

add_test(NAME packages.client_page COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/client_page_test ${CMAKE_BINARY_DIR})
set_tests_properties(packages.client_page PROPERTIES TIMEOUT 300 PROCESSORS 2 COST 100 LABELS "unit,slow")
