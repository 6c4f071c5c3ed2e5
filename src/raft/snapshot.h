// A snapshot of the replicated state on disk, in place of the log's removed prefix. One file per snapshot, written
// under another name, synced and renamed; the newest one counts, older ones are removed after it. Damage in the newest
// is refused, never skipped: an older snapshot would not fit the log any more. Format: docs/internals/format/raft.md.
// Blocking, unless it is a flow; any one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "io/file.h"
#include "io/flow.h"
#include "raft/entry.h"

namespace walrus::raft {

struct Snapshot {
  std::uint64_t index = 0;          ///< last entry that is in it
  std::uint64_t term = 0;           ///< of that entry
  std::uint64_t members_index = 0;  ///< entry that made `members`
  Members members;                  ///< the last committed membership at `index`
  std::string data;                 ///< the state machine's own bytes

  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};

std::string encode_snapshot(const Snapshot& snapshot);
Result<Snapshot> decode_snapshot(std::string_view file);

/// The newest snapshot; empty when there is none. kCorrupt with the path for damage. Removes the leftovers of
/// an interrupted save_snapshot().
Result<std::optional<Snapshot>> load_snapshot(io::Disk& disk, const std::string& directory);
/// As load_snapshot(), but changes nothing.
Result<std::optional<Snapshot>> read_snapshot(io::Disk& disk, const std::string& directory);
/// Durable when it returns.
Status save_snapshot(io::Disk& disk, const std::string& directory, const Snapshot& snapshot);

struct StoredSnapshot {
  Snapshot head;  ///< without its data
  SharedBytes data;
};
/// The snapshot with this index, read in steps between which the loop does other work. Fails as load_snapshot().
io::Flow<Result<StoredSnapshot>> read_snapshot_in_steps(io::Loop& loop, io::Disk& disk, std::string directory,
                                                        std::uint64_t index);

/// The index of the newest snapshot, taken from its file name; 0 when there is none.
Result<std::uint64_t> newest_snapshot_index(io::Disk& disk, const std::string& directory);
std::string snapshot_path(const std::string& directory, std::uint64_t index);

/// Checks the file of a snapshot piece by piece, without holding it in memory.
class SnapshotCheck {
 public:
  void add(std::string_view piece);
  /// After the last piece. kCorrupt with the path for damage.
  Status finish(const std::string& path) const;

 private:
  std::uint64_t size_ = 0;
  std::uint32_t crc_ = 0;  // of all bytes before last_
  std::string last_;       // the last bytes so far, as many as the file's CRC has
};

// The parts of save_snapshot(), for a snapshot that is written in steps (snapshot_writer.h).
std::string unfinished_snapshot_path(const std::string& directory, std::uint64_t index);
/// What a file has before the data. The CRC of both follows the data.
std::string encode_snapshot_head(const Snapshot& snapshot, std::uint64_t data_bytes);
/// The unfinished file is complete and synced: makes it the newest snapshot.
Status finish_snapshot(io::Disk& disk, const std::string& directory, std::uint64_t index);

}  // namespace walrus::raft
