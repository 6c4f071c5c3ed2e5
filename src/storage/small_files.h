// Checks the small files of a node's directory, which otherwise only a start reads. For the scrub and for inspect().
// Blocking; any thread.
#pragma once

#include <string>
#include <vector>

#include "io/file.h"

namespace walrus::storage {

enum class SmallFileKind : std::uint8_t { kText, kPromises, kCheckpoint, kLengths, kWitness };

struct SmallFile {
  std::string path;
  SmallFileKind kind = SmallFileKind::kText;
};

/// The small files that exist in `directory` now.
Result<std::vector<SmallFile>> list_small_files(io::Disk& disk, const std::string& directory);

/// kCorrupt with the path if the file is damaged or missing.
Status check_small_file(io::Disk& disk, const SmallFile& file);

/// If one copy of the identity is damaged or missing and the other is intact, restores it from the intact one. Returns
/// what was wrong; empty if nothing was written.
Result<std::string> mend_identity(io::Disk& disk, const std::string& directory);

/// Calls mend_identity(), and removes the other text files that are damaged: the node can do without them.
Status mend_text_files(io::Disk& disk, const std::string& directory);

}  // namespace walrus::storage
