// The version of this build. Only version.cc is compiled again when it changes.
#pragma once

#include <string>

namespace walrus {

/// "X.Y.Z" for a release, and "X.Y.Z-dev" for any other build.
std::string software_version();

}  // namespace walrus
