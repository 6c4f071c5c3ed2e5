// walrus-cli bucket list|check: reads a bucket directly. It needs no cluster and changes nothing. Main thread.
#pragma once

#include "bucket/open.h"
#include "cli/exit_status.h"

namespace walrus::cli {

struct BucketCommandOptions {
  bucket::Settings bucket{};
  bool check = false;
  bool newest_only = false;
  bool quick = false;
};

ExitStatus run_bucket(BucketCommandOptions options);

}  // namespace walrus::cli
