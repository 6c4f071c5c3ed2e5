// For --check-config: does with the bucket what a node will do. Blocking.
#pragma once

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

/// Lists the bucket, and writes, reads and deletes a small object. A drill only lists. OK without a bucket.
Status try_bucket(const Config& config);

}  // namespace walrus::server
