// Reads a small file for a recovery, to which a bad sector is damage like any other. Blocking; any thread.
#pragma once

#include <string>

#include "base/result.h"
#include "io/file.h"

namespace walrus::io {

/// As Disk::read_file(), but kCorrupt if the file opens and then two reads in a row fail. An error of opening, such as
/// a missing right, says nothing about the content and stays what it is.
inline Result<std::string> read_stored_file(Disk& disk, const std::string& path) {
  auto content = disk.read_file(path);
  if (content || content.error().code != ErrorCode::kIo) return content;
  content = disk.read_file(path);
  if (content || content.error().code != ErrorCode::kIo) return content;
  WALRUS_TRY(disk.open(path, {}, nullptr));
  return fail(ErrorCode::kCorrupt, content.error().detail);
}

}  // namespace walrus::io
