// Reads the files of a WAL that is in use, as far as a recovery would replay them. A quiet WAL keeps its files for
// months, and nothing else reads them before a crash.
//
// Damage found here loses nothing: each entry is also in memory or in its segment's file. The WAL moves to new files.
//
// Loop thread only.
#pragma once

#include "io/disk_queue.h"
#include "io/flow.h"
#include "storage/wal/wal_writer.h"

namespace walrus::storage {

/// On damage, returns kCorrupt or kIo with file and position once no recovery needs that file any more, or after a
/// minute on a full or failing disk. The arguments outlive the flow.
io::Flow<Status> check_live_wal(io::Loop& loop, io::Disk& disk, WalWriter& wal, io::DiskQueue& queue);

}  // namespace walrus::storage
