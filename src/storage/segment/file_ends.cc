#include "storage/segment/file_ends.h"

#include <fmt/core.h>

#include "base/limits.h"
#include "io/stored_file.h"
#include "storage/record_batch.h"
#include "storage/segment/claimed_extent.h"
#include "storage/segment/segment_scan.h"

namespace walrus::storage {
namespace {

std::optional<ClaimedExtent> extent_at(io::File& data_file, std::uint64_t position) {
  std::string header(kBatchHeaderBytes, '\0');
  if (data_file.read(position, header.data(), header.size()) != header.size()) return std::nullopt;
  return ClaimedExtent(header.data());
}

/// The base offset of the batch at `position`, if the next batch begins with the offset at which that one ends.
std::optional<Offset> confirmed_base(io::File& data_file, std::uint64_t position) {
  const auto batch = extent_at(data_file, position);
  const auto next = batch ? extent_at(data_file, position + batch->bytes) : std::nullopt;
  return next && next->base == batch->base + batch->offsets ? std::optional(Offset(batch->base)) : std::nullopt;
}

}  // namespace

Result<std::int64_t> read_first_timestamp(io::File& data_file, const std::string& path, Offset base) {
  std::string bytes(kBatchHeaderBytes, '\0');
  WALRUS_ASSIGN(const std::size_t read, io::read_stored_bytes(data_file, 0, bytes.data(), bytes.size()));
  if (read < bytes.size() || bytes[16] != 2) {
    return fail(ErrorCode::kCorrupt, path + " at 0: the file does not begin with a batch");
  }
  const Offset found(load_big<std::uint64_t>(bytes.data()));
  constexpr std::size_t kFirstTimestampAt = 27;
  if (found == base) return static_cast<std::int64_t>(load_big<std::uint64_t>(bytes.data() + kFirstTimestampAt));
  // The CRC of a batch does not cover its base offset, so a wrong one is found only here.
  return fail(ErrorCode::kCorrupt, fmt::format("{}: begins with offset {}, not {}", path, found, base));
}

bool begins_with_another_offset(io::File& data_file, Offset base) {
  const auto first = extent_at(data_file, 0);
  // If the batch is the only one, refusing the file hides no other.
  return first && first->base != base.value() && (confirmed_base(data_file, 0) || data_file.size() == first->bytes);
}

Result<Offset> read_base(io::Disk& disk, io::File& data_file, const std::string& path) {
  if (confirmed_base(data_file, 0)) return first_offset(data_file);
  const std::string index_path = path.substr(0, path.rfind('.')) + ".idx";
  const auto index = disk.open(index_path, {.mode = io::OpenOptions::Mode::kRead}, nullptr);
  std::string header(SegmentIndex::kItemBytes, '\0');
  if (index && (*index)->read(0, header.data(), header.size()) == header.size()) {
    const auto field = [&header](std::size_t number) { return load_little<std::uint64_t>(header.data() + 8 * number); };
    const SegmentIndex named({PartitionId(field(0)), SegmentId(field(1))}, Offset(field(2)),
                             limits::kIndexIntervalBytes);
    if (named.encode_header() == header) return Offset(field(2));
  }
  const auto first = extent_at(data_file, 0);
  const auto second = first ? confirmed_base(data_file, first->bytes) : std::nullopt;
  if (second && second->value() >= first->offsets) return Offset(second->value() - first->offsets);
  return first_offset(data_file);
}

Result<std::optional<IndexFooter>> read_footer(io::Disk& disk, const std::string& path, SegmentIndex index,
                                               std::uint64_t data_size) {
  auto file = disk.open(path, {.mode = io::OpenOptions::Mode::kRead}, nullptr);
  if (!file) {
    if (file.error().code == ErrorCode::kNotFound) return std::nullopt;
    return fail(file.error());
  }
  WALRUS_ASSIGN(const std::uint64_t size, (*file)->size());
  constexpr std::size_t kItem = SegmentIndex::kItemBytes;
  if (size < 2 * kItem) return std::nullopt;
  std::string bytes = index.encode_header();
  bytes.resize(2 * kItem);
  const auto read = (*file)->read(size - kItem, bytes.data() + kItem, kItem);  // after an error the file is scanned
  const auto footer = read == kItem ? index.decode(bytes) : std::nullopt;
  return footer && footer->bytes == data_size ? footer : std::nullopt;
}

}  // namespace walrus::storage
