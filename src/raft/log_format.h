// The format of the Raft log's files (also in docs/internals/format/raft.md): a header, then records, then the zeros
// that the file was pre-written with. Pure functions over bytes.
//
// A record names the append that wrote it: `append` counts the appends of its file from 1, `following` says how many
// records of the same append follow. An append is synced before the next one begins. So a bad record is a torn tail if
// nothing of a later append follows it. If a valid record of a later append follows, the bad one was synced once, and
// is damage.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/entry.h"

namespace walrus::raft::log_format {

inline constexpr std::size_t kHeaderBytes = 64;
inline constexpr std::size_t kRecordHeaderBytes = 40;
inline constexpr std::size_t kMaxPayloadBytes = 16u << 20;

struct FileHeader {
  std::uint64_t sequence = 0;     ///< number of the file, without gaps
  std::uint64_t first_index = 1;  ///< entries from here on in earlier files are obsolete
  std::uint32_t salt = 0;         ///< start of every record's checksum
  bool restarts = false;          ///< earlier files are entirely obsolete (a snapshot replaced them)

  friend bool operator==(const FileHeader&, const FileHeader&) = default;
};

std::string encode_header(const FileHeader& header);
Result<FileHeader> decode_header(std::string_view file);

/// One append as it goes to the file: a record per entry.
std::string encode_append(const FileHeader& file, std::uint64_t append, std::uint64_t first_index,
                          std::span<const Entry> entries);

struct FileContent {
  std::vector<Entry> entries;  ///< from the header's first index on
  std::uint64_t appends = 0;   ///< the number of complete appends
  std::uint64_t end = 0;       ///< position after the last entry read
  bool torn = false;           ///< an unfinished append follows `end`
};

/// Reads the last file of a log. kCorrupt, naming the position, for damage that a torn tail cannot explain.
Result<FileContent> read_last_file(const FileHeader& header, std::string_view file);

/// Reads a file that is not the last one: all entries below `end_index` must be there, later ones are obsolete.
Result<FileContent> read_full_file(const FileHeader& header, std::string_view file, std::uint64_t end_index);

struct SalvagedFile {
  std::map<std::uint64_t, Entry> entries;  ///< every intact one, also after damage, by index
  std::uint64_t last_append = 0;  ///< its number, if the last intact record ends it and only zeros follow; else 0
};
SalvagedFile salvage_file(const FileHeader& header, std::string_view file);

}  // namespace walrus::raft::log_format
