// The reading side of a write-ahead log: finds the valid groups, tells a torn tail from damage, and passes on the
// entries.
//
// survey() reads the live files and lists every undamaged group in them. plan() decides from the headers alone:
//   - Groups follow one another by number and by the CRC chain. A restart group voids the groups since the failed
//     write.
//   - A group is missing, and no surviving group says that it was durable: the WAL ends there. A crash has interrupted
//     the write, which was never acknowledged. Later groups were being written as well, and are cut.
//   - A group is missing, though a surviving group or the shard's witness (witness.h) says that it was durable: this is
//     damage. It is reported, and the WAL continues with the next group.
//   - The file is missing, short or unreadable where the next group would be: this is damage as well.
// replay() reads the chosen groups once more and passes their entries on, in order.
//
// Nothing is written. Blocking; any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "io/file.h"
#include "storage/wal/wal_format.h"
#include "storage/wal/witness.h"

namespace walrus::storage::wal {

/// A group whose bytes are undamaged, and where it is.
struct GroupLocation {
  GroupHeader header;
  std::size_t file_index = 0;  ///< in Survey::files
  std::uint64_t position = 0;
};

struct Survey {
  struct File {
    std::string path;
    std::uint64_t number = 0;  ///< 0: holds no group of this WAL
    std::uint64_t size = 0;
  };
  /// A missing or unreadable range of a live file, in which a group may have begun.
  struct Hole {
    std::uint64_t file = 0;
    std::uint64_t from = 0;
    std::uint64_t to = 0;
    std::string path;
    std::string cause;
  };
  Checkpoint checkpoint;
  std::optional<Witness> witness;
  std::vector<File> files;
  std::vector<Hole> holes;
  std::vector<GroupLocation> groups;  ///< those in live files, by file number and position
  std::vector<std::string> damage;    ///< of the checkpoint and the witness
};

struct Damage {
  std::string path;  ///< of the file that should hold the groups; empty when that is missing
  std::uint64_t position = 0;
  std::uint64_t first_group = 0;
  std::uint64_t last_group = 0;
  std::string cause = {};  ///< of a hole; empty when the groups are known to have been durable

  /// `directory`: of the WAL.
  std::string text(const std::string& directory) const;
};

struct Plan {
  std::vector<GroupLocation> replay;
  std::vector<Damage> damage;
  std::uint64_t torn_bytes = 0;  ///< of undamaged groups after the torn one
  /// Where the next WAL starts: after every file and group seen here.
  std::uint64_t next_file = 1;
  std::uint64_t next_group = 1;
};

Result<Survey> survey(io::Disk& disk, const std::string& directory, const std::optional<Witness>& witness = {});
/// As survey(), with the shard's witness. `node`: the directory of the node or store.
Result<Survey> survey_shard(io::Disk& disk, const std::string& node, std::uint64_t shard);
/// In wal_plan.cc. Pure.
Plan plan(const Survey& survey);

using EntrySink = std::function<Status(const EntryView&)>;
Status replay(io::Disk& disk, const Survey& survey, const Plan& plan, const EntrySink& sink);

/// kConflict when a file holds a group that the checkpoint does not cover: recovery has not run.
Status expect_empty(io::Disk& disk, const std::string& directory, const Checkpoint& checkpoint);

}  // namespace walrus::storage::wal
