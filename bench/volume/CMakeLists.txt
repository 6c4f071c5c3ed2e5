# The emulated cloud volumes of `./dev bench kafka`. Built where libfuse3-dev is installed.
pkg_check_modules(FUSE QUIET IMPORTED_TARGET fuse3)
if(NOT TARGET PkgConfig::FUSE)
  message(STATUS "without emulated-volume (libfuse3-dev)")
  return()
endif()
add_executable(emulated-volume emulated_volume.cc)
target_link_libraries(emulated-volume PRIVATE walrus_options Threads::Threads PkgConfig::FUSE)
walrus_compile_as(emulated-volume data_path)
