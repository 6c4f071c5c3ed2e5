// Examines a node's directory without changing it: partitions, segments, WALs, damage. For walrus-cli inspect and for
// tests. REQUIRES: no process has the directory open. Otherwise the last batches may look torn.
//
// Without `verify` it reads the same as opening does: indexes, and the batches after their last entries. With `verify`
// it reads every batch and checks its CRC.
//
// Damage is part of the result. An error is returned only when the directory itself cannot be read. Blocking; any
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/file.h"
#include "storage/record_batch.h"
#include "storage/segment.h"

namespace walrus::storage {

struct SegmentInspection {
  SegmentKey key;
  Offset base;
  Offset end;               ///< of the last undamaged batch
  std::uint64_t bytes = 0;  ///< of the file
  bool sealed = false;
  std::uint64_t index_entries = 0;
  std::uint64_t batches_checked = 0;
  std::string suspect;              ///< the text of its .suspect file
  std::vector<std::string> damage;  ///< each with file, position and offsets
  std::string index_damage;         ///< with `verify`. No record depends on the index, and the node rebuilds it
  std::uint64_t hash = 0;           ///< of the content up to `end`, with `verify`
};

struct LogInspection {
  std::uint64_t shard = 0;
  std::uint64_t files = 0;   ///< slots, spare ones included
  std::uint64_t bytes = 0;   ///< of all these files
  std::uint64_t groups = 0;  ///< WAL groups that the next start would replay
  std::uint64_t batches = 0;
  std::uint64_t torn_bytes = 0;
  bool unsynced = false;  ///< written with a weaker policy: a power cut may have lost acknowledged records
  std::vector<std::string> damage;
};

/// The promises of the node's replicas (promise_table.h) as the next start would know them: from the node's file, the
/// shards' files and the WALs.
struct PromisesInspection {
  std::map<SegmentKey, Epoch> promised;
  std::optional<PartitionId> lost_through;  ///< promises of partitions up to this one may be lost
  std::vector<std::string> damage;          ///< files that cannot be read
};

struct Inspection {
  std::vector<SegmentInspection> segments;   ///< by partition and segment
  std::vector<LogInspection> logs;           ///< by shard
  std::map<SegmentKey, Offset> logged_ends;  ///< end of a segment's last batch in the WALs
  PromisesInspection promises;
  std::vector<std::string> damage;  ///< of the other files (base/state_files.h)
  std::map<SegmentKey, std::string>
      short_segments;                    ///< a sentence for each unsealed segment whose file is too short or gone
  std::vector<std::string> quarantined;  ///< names in quarantine/
  std::vector<std::string> unknown;      ///< paths of files that are not the engine's
  std::uint64_t bytes_read = 0;          ///< of segment files

  bool damaged() const;
  /// The end of this segment after the next start, from its file and the WALs; `base` when it has no batch.
  Offset end_of(SegmentKey key, Offset base) const;
};

struct InspectOptions {
  bool verify = false;
  /// Called now and then with the bytes read so far.
  std::function<void(std::uint64_t bytes_read)> progress;
};

Result<Inspection> inspect(io::Disk& disk, const std::string& directory, const InspectOptions& options);
/// One segment file by itself. Without the WALs, a torn end that recovery would cut counts as damage.
Result<SegmentInspection> inspect_segment_file(io::Disk& disk, const std::string& directory, SegmentKey key);

/// Visits the batches of one segment file from front to back, up to the first damage. Returns what is damaged; empty
/// when nothing is.
Result<std::string> list_batches(io::Disk& disk, const std::string& directory, SegmentKey key,
                                 const std::function<void(const BatchHeader& batch, std::uint64_t position)>& visit);

}  // namespace walrus::storage
