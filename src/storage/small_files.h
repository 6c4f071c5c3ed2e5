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

/// Those that `directory` has now.
Result<std::vector<SmallFile>> list_small_files(io::Disk& disk, const std::string& directory);

/// kCorrupt with the path if the file is damaged or missing.
Status check_small_file(io::Disk& disk, const SmallFile& file);

/// If one copy of the identity is damaged or missing and the other is whole, makes them equal. Returns what was wrong;
/// empty if nothing was written.
Result<std::string> mend_identity(io::Disk& disk, const std::string& directory);

/// That, and removes the other text files that are damaged: the node can do without them.
Status mend_text_files(io::Disk& disk, const std::string& directory);

}  // namespace walrus::storage
