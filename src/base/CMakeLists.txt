walrus_module(base PUBLIC fmt::fmt PRIVATE PkgConfig::ISAL WITHOUT crash_report.cc)
set_source_files_properties(version.cc PROPERTIES COMPILE_DEFINITIONS WALRUS_VERSION="${WALRUS_VERSION}" SKIP_PRECOMPILE_HEADERS ON)

# Apart, so that other people's programs need not link libstdc++exp, which has <stacktrace>.
add_library(walrus_crash_report STATIC EXCLUDE_FROM_ALL crash_report.cc)
target_link_libraries(walrus_crash_report PRIVATE walrus_base stdc++exp)
walrus_compile_as(walrus_crash_report cold)
