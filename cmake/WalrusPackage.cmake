# What `cmake --install` puts where for other people's programs: walrus::store (the engine inside a program) and
# walrus::client (talks to a cluster), each with its headers, one static library that holds every module below it, a part
# of the CMake package `walrus` and a pkg-config file. Components: store, client.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# walrus_package(<name> DESCRIPTION text MODULES module... HEADERS directory... LIBS lib... PC_REQUIRES package...)
function(walrus_package name)
  cmake_parse_arguments(ARG "" "DESCRIPTION;HEADERS" "MODULES;LIBS;PC_REQUIRES" ${ARGN})
  if(NOT WALRUS_PORTABLE)
    list(APPEND ARG_LIBS fmt::fmt)
    list(APPEND ARG_PC_REQUIRES fmt)
  endif()
  list(TRANSFORM ARG_MODULES REPLACE "(.+)" "$<TARGET_OBJECTS:walrus_\\1>" OUTPUT_VARIABLE objects)
  add_library(walrus_${name}_package STATIC ${objects})
  add_library(walrus::${name} ALIAS walrus_${name}_package)
  set_target_properties(walrus_${name}_package PROPERTIES OUTPUT_NAME walrus-${name} EXPORT_NAME ${name}
    LINKER_LANGUAGE CXX)
  target_compile_features(walrus_${name}_package PUBLIC cxx_std_23)
  target_include_directories(walrus_${name}_package PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/${ARG_HEADERS}>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  # By name, so that the package does not ask for CMake files that these libraries do not have.
  target_link_libraries(walrus_${name}_package PUBLIC Threads::Threads ${ARG_LIBS})
  if(WALRUS_SANITIZE)
    target_link_options(walrus_${name}_package PUBLIC -fsanitize=${WALRUS_SANITIZE})
  endif()
  if(NOT PROJECT_IS_TOP_LEVEL)
    return()
  endif()

  install(TARGETS walrus_${name}_package EXPORT walrus-${name} ARCHIVE COMPONENT ${name})
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/${ARG_HEADERS}/walrus DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
    COMPONENT ${name})
  install(EXPORT walrus-${name} FILE walrus-${name}-targets.cmake NAMESPACE walrus:: COMPONENT ${name}
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/walrus)
  install(FILES ${PROJECT_BINARY_DIR}/walrusConfig.cmake ${PROJECT_BINARY_DIR}/walrusConfigVersion.cmake
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/walrus COMPONENT ${name})

  set(PACKAGE_NAME walrus-${name})
  set(PACKAGE_DESCRIPTION ${ARG_DESCRIPTION})
  string(REPLACE "-" "~" PACKAGE_PC_VERSION ${WALRUS_VERSION})  # pkg-config sorts 1.0~dev before 1.0, and 1.0-dev after it
  list(JOIN ARG_PC_REQUIRES " " PACKAGE_REQUIRES)
  # From where the file lies, so that it stays right when the tree is moved, or installed under another prefix.
  file(RELATIVE_PATH PACKAGE_PREFIX_FROM_PC ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
  string(REGEX REPLACE "/$" "" PACKAGE_PREFIX_FROM_PC "${PACKAGE_PREFIX_FROM_PC}")
  cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_INCLUDEDIR BASE_DIRECTORY "\${prefix}" OUTPUT_VARIABLE PACKAGE_INCLUDEDIR)
  cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_LIBDIR BASE_DIRECTORY "\${prefix}" OUTPUT_VARIABLE PACKAGE_LIBDIR)
  configure_file(${PROJECT_SOURCE_DIR}/cmake/walrus.pc.in ${PROJECT_BINARY_DIR}/walrus-${name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/walrus-${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
    COMPONENT ${name})
endfunction()

configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/walrusConfig.cmake.in ${PROJECT_BINARY_DIR}/walrusConfig.cmake
  INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/walrus)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/walrusConfigVersion.cmake VERSION ${WALRUS_VERSION}
  COMPATIBILITY SameMajorVersion)
