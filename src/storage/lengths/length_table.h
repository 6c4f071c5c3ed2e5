// How many bytes of each unsealed segment were synced in its file (docs/internals/format/lengths.md). A file that is
// shorter, or missing, has lost records. For sealed segments the metadata or the catalog knows the end.
//
// As with promises, the lengths are in three places, each newer than the one before: the node's file, which only
// recovery writes; a shard's file with its changes since then; the shard's WAL. A length of 0 removes the entry.
//
// A missing or outdated table only detects fewer losses, so a full disk stops nothing here. Blocking; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "io/file.h"
#include "storage/segment.h"

namespace walrus::storage {

using LengthTable = std::map<SegmentKey, std::uint64_t>;

std::string encode_lengths(const LengthTable& table);
Result<LengthTable> decode_lengths(std::string_view bytes);

/// Empty if there is no file. kCorrupt with the path for damage.
Result<LengthTable> read_lengths(io::Disk& disk, const std::string& path);
/// Logs a failure.
Status save_lengths(io::Disk& disk, const std::string& path, const LengthTable& table);

}  // namespace walrus::storage
