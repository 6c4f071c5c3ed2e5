// Keeps a copy of a cluster from calling its original (docs/internals/adr/0076).
//
// A node that starts at a new address, with only new addresses in --join, does not call the addresses in its metadata.
// Nor does one without --join whose directory is not where it was at its last start. The file `former_addresses` keeps
// that so over restarts. It ends when --join names one of those addresses, or when a member calls from one. Blocking.
#pragma once

#include <string>

#include "base/result.h"
#include "io/file.h"
#include "metadata/state/view.h"
#include "net/peer/former_addresses.h"
#include "server/config.h"

namespace walrus::server {

/// `stored` is null if the metadata cannot be read. `disk` outlives `former`.
Status guard_original(io::Disk& disk, const Config& config, const std::string& own_address,
                      const metadata::View* stored, net::FormerAddresses& former);

}  // namespace walrus::server
