// Reads the files of a Raft log and works out which of their entries count. Changes nothing on disk.
//
// Files overlap: each says in its header from which index on it holds the log, and entries from there on in earlier
// files are obsolete. So the newest file that has an index counts, and Log::restart() makes all earlier files obsolete.
//
// How it fails: kCorrupt with file and position for everything that an unfinished append cannot explain, and for
// missing files or entries. Blocking; any thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/file.h"
#include "raft/entry.h"
#include "raft/log_format.h"

namespace walrus::raft {

struct LogFile {
  std::uint64_t sequence = 0;
  std::uint64_t first_index = 1;  ///< 0: all of the file is obsolete
};

/// How far a log has been written. Unlike its last index this never goes back, since a cut makes a new file.
struct LogPosition {
  std::uint64_t sequence = 0;  ///< of the last file
  std::uint64_t appends = 0;   ///< in it

  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

struct LogFiles {
  std::vector<LogFile> files;     ///< by sequence, without gaps
  std::uint64_t first_index = 1;  ///< of the first of `entries`
  std::deque<Entry> entries;

  // The last file, which the next append goes to.
  log_format::FileHeader header;
  std::string bytes;          ///< up to the end of its last whole append
  std::uint64_t size = 0;     ///< with its zeros
  std::uint64_t appends = 0;  ///< the number of its whole appends
  bool torn = false;          ///< an unfinished append follows the whole ones
};

/// `files` is empty when `directory` has no log.
Result<LogFiles> read_log_files(io::Disk& disk, const std::string& directory);

/// For a log that read_log_files() refuses: its intact entries by index. A file without its header has none.
Result<std::map<std::uint64_t, Entry>> salvage_log_files(io::Disk& disk, const std::string& directory);

/// For such a log: whether its last file, which had `file_bytes`, ends with an intact append at or after `synced`.
bool has_intact_end(io::Disk& disk, const std::string& directory, LogPosition synced, std::size_t file_bytes);

/// kCorrupt if the log ends before `synced`, or if its last file, which had `file_bytes`, is cut where an append may
/// have been.
Status check_log_end(const LogFiles& log, const std::string& directory, LogPosition synced, std::size_t file_bytes);

/// For a log that a snapshot has replaced. With `kept_as`, each file is moved to that path followed by its name.
Status remove_log_files(io::Disk& disk, const std::string& directory, const std::string& kept_as = {});

std::string log_file_path(const std::string& directory, std::uint64_t sequence);

/// Entries from here on in file `i` are obsolete, because a later file has them.
std::uint64_t end_of_log_file(const std::vector<LogFile>& files, std::size_t i);

}  // namespace walrus::raft
