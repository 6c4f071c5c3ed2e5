// Reads files for a recovery, to which a bad sector is damage like any other. Blocking; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.h"
#include "io/file.h"

namespace walrus::io {

/// As Disk::read_file(), but kCorrupt if the file opens and then two reads in a row fail. An error of opening, such as
/// a missing permission, says nothing about the content and stays what it is.
inline Result<std::string> read_stored_file(Disk& disk, const std::string& path) {
  auto content = disk.read_file(path);
  if (content || content.error().code != ErrorCode::kIo) return content;
  content = disk.read_file(path);
  if (content || content.error().code != ErrorCode::kIo) return content;
  WALRUS_TRY(disk.open(path, {}, nullptr));
  return fail(ErrorCode::kCorrupt, content.error().detail);
}

/// As File::read(), but kCorrupt if two reads in a row fail.
inline Result<std::size_t> read_stored_bytes(File& file, std::uint64_t position, char* into, std::size_t size) {
  auto read = file.read(position, into, size);
  if (!read && read.error().code == ErrorCode::kIo) read = file.read(position, into, size);
  if (!read && read.error().code == ErrorCode::kIo) return fail(ErrorCode::kCorrupt, read.error().detail);
  return read;
}

}  // namespace walrus::io
