walrus_module(base PUBLIC fmt::fmt PRIVATE spdlog::spdlog PkgConfig::ISAL)
set_source_files_properties(version.cc PROPERTIES COMPILE_DEFINITIONS WALRUS_VERSION="${WALRUS_VERSION}" SKIP_PRECOMPILE_HEADERS ON)
