// Combines the sources of the connection settings. An earlier one of these overrides a later one:
//
//   flags → the profile of --profile → variables → the profile of WALRUS_PROFILE, or `default`
//
// So what was typed for this command always wins over what was exported earlier. Main thread.
#pragma once

#include <string>

#include "cli/profile.h"

namespace walrus::cli {

/// `typed_profile` is empty without --profile. Names on stderr the variables that it overrides. kInvalidRequest if the
/// profile cannot be read, or if WALRUS_PROFILE and WALRUS_ADDR may name different clusters.
client::Result<ConnectionConfig> combine_sources(ConnectionConfig flags, const std::string& typed_profile);

}  // namespace walrus::cli
