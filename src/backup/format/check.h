// Verifies a bucket without a cluster: each checkpoint gives valid metadata, and all records that it names are there
// and intact. The check changes nothing, and may run while a cluster writes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "backup/format/catalog.h"

namespace walrus::backup {

struct CheckOptions {
  bool newest_only = false;  ///< only the newest checkpoint of each timeline
  bool quick = false;        ///< records are not read: their objects only have to exist
};

struct CheckReport {
  std::uint64_t checkpoints = 0;
  std::uint64_t objects = 0;  ///< objects that the checkpoints need
  std::uint64_t bytes_read = 0;
  std::uint64_t unneeded = 0;             ///< objects of uploads that are in flight, or that wait for the sweep
  std::vector<std::string> unknown = {};  ///< the first keys that Walrus has not written, and never deletes
  std::vector<std::string> faults = {};   ///< the first faults found, each with the first checkpoint that has it
  std::uint64_t faulty_checkpoints = 0;
  std::map<Timeline, CheckpointName> newest_intact = {};
};

/// Fails if the bucket cannot be read; what is wrong with its content is in the report.
io::Flow<Result<CheckReport>> check_bucket(object_store::Bucket& bucket, CheckOptions options);

}  // namespace walrus::backup
