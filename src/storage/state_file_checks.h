// Checks and repairs the state files of a node (base/state_files.h), which otherwise only a start reads. For the start,
// the scrub and inspect(). Blocking; one thread at a time.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/state_files.h"
#include "io/file.h"

namespace walrus::storage {

struct StoredStateFile {
  StateFile file;
  std::string path;
};

/// The state files that exist in `node` now and can be checked by themselves.
Result<std::vector<StoredStateFile>> list_state_files(io::Disk& disk, const std::string& node);

/// The bytes of an intact file. kCorrupt with the path if it is damaged, and kNotFound if it is missing.
Result<std::string> read_state_file(io::Disk& disk, const StoredStateFile& stored);

/// If `file` is damaged or missing and its second copy is intact, writes it anew. Returns what was wrong; empty if
/// nothing was written.
Result<std::string> repair_from_copy(io::Disk& disk, const std::string& node, StateFile file);

/// The state files of a running node, with what it takes to notice a lost one and to repair them.
class StateFileScrub {
 public:
  /// `disk` outlives the object.
  StateFileScrub(io::Disk& disk, std::string node) : disk_(disk), node_(std::move(node)) {}

  /// Notes the files as a start has left them.
  void start();
  /// The files that exist, and those that should.
  Result<std::vector<StoredStateFile>> list();
  /// kCorrupt with the path if the file is damaged, or is missing though it must stay.
  Status check(const StoredStateFile& stored);
  /// Repairs all damaged files but those that only their writer can. Returns the first error.
  Status repair();

 private:
  Status repair(const StoredStateFile& stored);

  io::Disk& disk_;
  const std::string node_;
  std::vector<StoredStateFile> expected_;
  std::map<std::string, std::string> last_seen_;  // by path
};

}  // namespace walrus::storage
