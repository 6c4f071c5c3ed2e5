// The version of this build. Only version.cc is compiled again when it changes.
#pragma once

#include <string>

namespace walrus {

/// For example "0.4.0", or "0.4.0-dev" before that release.
std::string software_version();

}  // namespace walrus
