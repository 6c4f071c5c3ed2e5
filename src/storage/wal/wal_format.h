// The bytes of the write-ahead log; specified in docs/internals/format/wal.md, written by wal_writer and read by
// wal_reader.
//
// A WAL is a set of slot files that are used one after the other, again and again. Each use gets the next file number.
// A file is a sequence of groups; each begins at a multiple of kBlockBytes. A group is one write: a header, and the
// entries of everything that was queued when the write started. After the last group come zeros, or groups of an
// earlier use, whose file number is lower.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/result.h"
#include "storage/segment.h"

namespace walrus::storage::wal {

inline constexpr std::uint32_t kGroupMagic = 0x4c415757;  // "WWAL"
inline constexpr std::uint16_t kFormat = 1;
inline constexpr std::size_t kGroupHeaderBytes = 80;
inline constexpr std::size_t kEntryHeaderBytes = 40;
inline constexpr std::size_t kBlockBytes = limits::kDirectAlignment;

/// Marks the first group after a failed write. Earlier groups from `void_from` on were never acknowledged.
inline constexpr std::uint16_t kFlagRestart = 1;
/// This group or an earlier group of the WAL has a promise: if groups are lost, promises may be lost too.
inline constexpr std::uint16_t kFlagPromises = 2;

struct GroupHeader {
  std::uint32_t crc = 0;  ///< of everything after this field, payload included
  std::uint16_t flags = 0;
  std::uint32_t previous_crc = 0;      ///< crc of the group before: the groups are a chain
  std::uint64_t log_id = 0;            ///< random, drawn at each start: payloads cannot be mistaken for groups
  std::uint64_t file = 0;              ///< number of this use of the file
  std::uint64_t group = 0;             ///< 1, 2, 3 … without holes
  std::uint64_t durable = 0;           ///< groups up to this one were durable when this one was issued
  std::uint64_t first_live_file = 0;   ///< files below this number are no longer needed
  std::uint64_t first_live_group = 0;  ///< the first group of that file
  std::uint64_t void_from = 0;         ///< with kFlagRestart
  std::uint32_t payload_bytes = 0;
  std::uint32_t entries = 0;

  /// On disk: header and payload, padded to whole blocks.
  std::uint64_t size() const;
};

enum class EntryKind : std::uint8_t {
  kBatch = 1,
  kRemove = 2,    ///< the segment was removed, with everything logged for it before; epoch `position` stays promised
  kPromise = 3,   ///< the segment accepts nothing below the epoch in `position`
  kTruncate = 4,  ///< all batches at `position` or after it are gone
  /// The batches up to `position` are in earlier entries, or synced in the segment file. The file may have a torn end
  /// after them.
  kReference = 5,
};

struct EntryHeader {
  SegmentKey key;
  Offset base;                 ///< of the segment
  std::uint64_t position = 0;  ///< of the batch in the segment file; for other kinds see EntryKind
  std::uint32_t length = 0;    ///< of the batch, which follows
  EntryKind kind = EntryKind::kBatch;
};

struct EntryView {
  EntryHeader header;
  std::string_view batch;
};

/// Size on disk of a group with `payload` bytes of entries.
std::uint64_t group_size(std::uint64_t payload);

char* store_entry_header(char* to, const EntryHeader& entry);

/// Completes the group in `buffer`: writes its header, its CRC (which is also set in `header`), and zeros up to the end
/// of the last block. REQUIRES: the payload is in place after the header, and the buffer has `header.size()` bytes.
void seal_group(char* buffer, GroupHeader& header);

/// The header at the front of `bytes`, if there is one. Does not check the CRC.
std::optional<GroupHeader> peek_group(std::string_view bytes);

/// True when `bytes` hold the whole group, undamaged. REQUIRES: they begin with the header that peek_group() found.
bool group_is_whole(const GroupHeader& header, std::string_view bytes);

/// Reads the entries of an undamaged group.
class EntryReader {
 public:
  EntryReader(const GroupHeader& header, std::string_view group);
  /// nullopt at the end; kCorrupt when the entries do not add up.
  Result<std::optional<EntryView>> next();

 private:
  std::string_view rest_;
  std::uint32_t left_;
};

/// Where the WAL begins: everything before is in the segment files. Replaced at each start and clean stop.
struct Checkpoint {
  std::uint64_t log_id = 0;
  std::uint64_t first_file = 1;
  std::uint64_t first_group = 1;
  /// The WAL is written with a weaker policy than `always`, or was when it stopped. After a power cut segment files may
  /// then hold batches that the WAL has lost, and lack batches that were written to them.
  bool unsynced = false;
};
std::string encode_checkpoint(const Checkpoint& checkpoint);
Result<Checkpoint> decode_checkpoint(std::string_view bytes);

}  // namespace walrus::storage::wal
