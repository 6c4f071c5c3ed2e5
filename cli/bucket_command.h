// walrus-cli bucket list|check: read a bucket directly. They change nothing, and with a location need no cluster.
// walrus-cli bucket checkpoint: asks the cluster. Main thread.
#pragma once

#include <cstdint>

#include "cli/exit_status.h"
#include "object_store/open.h"
#include "protocol/text.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct BucketCommandOptions {
  object_store::Settings bucket{};
  bool check = false;
  bool newest_only = false;
  bool quick = false;
  bool json = false;
  bool is_only_writer = false;
  std::uint32_t wait_seconds = protocol::CheckpointWait().ms / 1'000;
};

ExitStatus run_bucket(client::Connection& connection, BucketCommandOptions options);
ExitStatus run_checkpoint(client::Connection& connection, const BucketCommandOptions& options);

}  // namespace walrus::cli
