#include "storage/lengths/length_table.h"

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "io/stored_file.h"

namespace walrus::storage {
namespace {

constexpr std::string_view kLengthsMagic = "WALLENS1";
constexpr std::size_t kLengthEntryBytes = 24;
constexpr std::size_t kLengthsCrcBytes = 4;

}  // namespace

std::string encode_lengths(const LengthTable& table) {
  std::string bytes(kLengthsMagic);
  bytes.reserve(bytes.size() + table.size() * kLengthEntryBytes + kLengthsCrcBytes);
  for (const auto& [key, length] : table) {
    append_little<std::uint64_t>(bytes, key.partition.value());
    append_little<std::uint64_t>(bytes, key.segment.value());
    append_little<std::uint64_t>(bytes, length);
  }
  append_little<std::uint32_t>(bytes, crc32c(bytes));
  return bytes;
}

Result<LengthTable> decode_lengths(std::string_view bytes) {
  const std::size_t framing = kLengthsMagic.size() + kLengthsCrcBytes;
  if (bytes.size() < framing || !bytes.starts_with(kLengthsMagic) ||
      (bytes.size() - framing) % kLengthEntryBytes != 0) {
    return fail(ErrorCode::kCorrupt, "not a file of lengths");
  }
  const std::string_view covered = bytes.substr(0, bytes.size() - kLengthsCrcBytes);
  if (load_little<std::uint32_t>(bytes.data() + covered.size()) != crc32c(covered)) {
    return fail(ErrorCode::kCorrupt, "its checksum does not match");
  }
  const auto number_at = [bytes](std::size_t at) { return load_little<std::uint64_t>(bytes.data() + at); };
  LengthTable table;
  for (std::size_t at = kLengthsMagic.size(); at < covered.size(); at += kLengthEntryBytes) {
    const SegmentKey key{PartitionId(number_at(at)), SegmentId(number_at(at + 8))};
    table.emplace_hint(table.end(), key, number_at(at + 16));
  }
  return table;
}

Result<LengthTable> read_lengths(io::Disk& disk, const std::string& path) {
  const auto bytes = io::read_stored_file(disk, path);
  if (!bytes && bytes.error().code == ErrorCode::kNotFound) return LengthTable();
  if (!bytes) return fail(bytes.error());
  auto table = decode_lengths(*bytes);
  if (!table) return fail(ErrorCode::kCorrupt, path + ": " + table.error().detail);
  return table;
}

Status save_lengths(io::Disk& disk, const std::string& path, const LengthTable& table) {
  Status saved = disk.replace_file(path, encode_lengths(table));
  if (saved) return {};
  log::warn("{}; a loss of the newest records of an open segment may go unnoticed", saved.error().message());
  (void)disk.remove(path + ".new");  // it takes space, which is probably scarce
  return saved;
}

}  // namespace walrus::storage
