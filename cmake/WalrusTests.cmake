# Declares tests. Each is also a line of tests.tsv in the build directory, from which tools/dev/test_targets.py learns what
# has to be built for it: the targets, then the test's name or the name prefixes and sources of a GoogleTest program.
include(GoogleTest)
file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/tests.tsv CONTENT "$<JOIN:$<TARGET_PROPERTY:all_tests,WALRUS_TESTS>,\n>\n")
add_custom_target(all_tests)  # builds what the tests need

function(walrus_register_test targets names sources)
  string(REPLACE ";" " " line "${targets}\t${names}")
  foreach(source ${sources})
    get_filename_component(source ${source} ABSOLUTE)
    string(APPEND line "\t${source}")
  endforeach()
  set_property(TARGET all_tests APPEND PROPERTY WALRUS_TESTS "${line}")
  if(targets)
    add_dependencies(all_tests ${targets})
  endif()
endfunction()

# Target tests_<label> builds all test programs with that label.
function(walrus_build_with_label name)
  foreach(label ${ARGN})
    if(NOT TARGET tests_${label})
      add_custom_target(tests_${label})
    endif()
    add_dependencies(tests_${label} ${name})
  endforeach()
endfunction()

# walrus_command_test(<name> COMMAND word... [NEEDS target...] [PROPERTIES name value...]): passes if the command ends with 0.
function(walrus_command_test name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "COMMAND;NEEDS;PROPERTIES")
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  if(ARG_PROPERTIES)
    set_tests_properties(${name} PROPERTIES ${ARG_PROPERTIES})
  endif()
  walrus_register_test("${ARG_NEEDS}" ${name} "")
endfunction()

# Declares each NAME_test.py of the current folder as FOLDER.NAME_test.
function(walrus_python_tests)
  get_filename_component(folder ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  file(GLOB scripts CONFIGURE_DEPENDS *_test.py)
  foreach(script ${scripts})
    get_filename_component(name ${script} NAME_WE)
    walrus_command_test(${folder}.${name} COMMAND python3 -B -m unittest --verbose ${name} NEEDS walrusd walrus-cli
      PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 600 COST 10 LABELS process ENVIRONMENT
      "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR}/tests/differential;WALRUSD=$<TARGET_FILE:walrusd>;WALRUS_CLI=$<TARGET_FILE:walrus-cli>")
  endforeach()
endfunction()

# What walrus_test() and walrus_process_test() share. A macro, so that they get its variables.
macro(walrus_gtest_program name default_timeout label)
  cmake_parse_arguments(ARG "" "TIMEOUT;PROCESSORS" "SOURCES;LIBS;LABELS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT ${default_timeout})
  endif()
  if(NOT ARG_PROCESSORS)
    set(ARG_PROCESSORS 1)
  endif()
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE walrus_options ${ARG_LIBS} GTest::gtest GTest::gmock GTest::gtest_main)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  walrus_compile_as(${name} test)
  walrus_build_with_label(${name} ${ARG_LABELS})
  # gtest_discover_tests() drops all but the first element of a list, so the labels are one word such as "unit,threads".
  # ctest's --label-regex finds a label in it all the same.
  string(JOIN "," labels ${label} ${ARG_LABELS})
endmacro()

# walrus_test(<name> SOURCES file... LIBS lib... [TIMEOUT seconds] [PROCESSORS number] [LABELS label...]): a GoogleTest
# program, one ctest entry per test case, which counts as PROCESSORS tests of those that ctest runs together; under
# sanitizers four per program. Labels that mean something to ./dev ci --full: threads (also run under TSan), slow (not
# under sanitizers).
function(walrus_test name)
  walrus_gtest_program(${name} 120 unit ${ARGN})
  walrus_register_test(${name} "*" "${ARG_SOURCES}")
  if(NOT WALRUS_SANITIZE)
    gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS ${labels}
      PROCESSORS ${ARG_PROCESSORS})
    return()
  endif()
  # A process of its own for each case costs more than most cases: a tenth of a second.
  set(parts 4)
  foreach(part RANGE 1 ${parts})
    math(EXPR index "${part} - 1")
    add_test(NAME ${name}.${part} COMMAND ${name} --gtest_brief=1)
    set_tests_properties(${name}.${part} PROPERTIES TIMEOUT 600 LABELS ${labels}
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${parts};GTEST_SHARD_INDEX=${index}")
  endforeach()
endfunction()

# walrus_process_test(<name> …), with the arguments of walrus_test(): a program that drives real walrusd processes
# (tests/harness). Each case runs twice, with --shards 1 and 2. ctest starts these cases first (COST): they mostly wait, so
# unit tests run beside them.
function(walrus_process_test name)
  walrus_gtest_program(${name} 180 process ${ARGN})
  walrus_register_test(${name} "shards1.*;shards2.*" "${ARG_SOURCES}")
  target_link_libraries(${name} PRIVATE walrus_harness)
  foreach(shards 1 2)
    gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST TEST_PREFIX "shards${shards}." TEST_LIST ${name}_${shards}
      PROPERTIES TIMEOUT ${ARG_TIMEOUT} PROCESSORS ${ARG_PROCESSORS} COST 10 LABELS ${labels} ENVIRONMENT WALRUS_TEST_SHARDS=${shards})
  endforeach()
endfunction()
