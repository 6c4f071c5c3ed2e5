// Appends records to a partition on behalf of the broker itself, such as dead letters. They follow the same path as a
// client's, through the shard that owns the partition. A missing topic is created.
//
// Failure: the error that a client would get; after an unknown outcome the record may be in the partition. Loop thread
// only.
#pragma once

#include <string>

#include "broker/shard_directory.h"
#include "io/file.h"
#include "io/loop.h"

namespace walrus::broker {

/// `batch` has one record. No ACL is checked here. `done` runs on `loop`.
void append_internally(io::Loop& loop, const ShardDirectory& directory, const std::string& partition, std::string batch,
                       io::Done done);

}  // namespace walrus::broker
