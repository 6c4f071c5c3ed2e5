// Checks the files of a node's directory that are replaced as a whole, and otherwise read only at a start. For the
// scrub and for inspect(). Blocking; any thread.
#pragma once

#include <string>
#include <vector>

#include "io/file.h"

namespace walrus::storage {

enum class SmallFileKind : std::uint8_t { kText, kPromises, kCheckpoint };

struct SmallFile {
  std::string path;
  SmallFileKind kind = SmallFileKind::kText;
};

/// Those that `directory` has now.
Result<std::vector<SmallFile>> list_small_files(io::Disk& disk, const std::string& directory);

/// kCorrupt with the path if the file is damaged or missing.
Status check_small_file(io::Disk& disk, const SmallFile& file);

}  // namespace walrus::storage
