#include "backup/format/upload_index.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/crc32c.h"
#include "storage/record_batch.h"

namespace walrus::backup {
namespace {

constexpr std::string_view kIndexMagic = "WALRUSU1";
constexpr std::size_t kWideFields = 5;
constexpr std::size_t kIndexEntryBytes = 60;

}  // namespace

Extent Extent::index_of(const metadata::Upload& upload) {
  return {.key = DataName::index_of(upload).key(),
          .position = upload.shared().index_position(),
          .size = upload.index_bytes(),
          .crc = upload.index_crc()};
}

Extent Extent::producers_of(const metadata::Upload& upload) {
  const Extent index = index_of(upload);
  return {index.key, index.position + index.size, upload.producers_bytes(), upload.producers_crc()};
}

Extent Block::extent(const metadata::Upload& upload) const {
  if (number == 0) return {DataName::index_of(upload).key(), position, size, crc};
  return {DataName{upload.timeline(), upload.partition(), upload.segment(), version, nonce, number}.key(), position,
          size, crc};
}

io::Flow<Result<SharedBytes>> download(object_store::Bucket& bucket, Extent extent) {
  WALRUS_CO_ASSIGN(SharedBytes bytes, co_await bucket.get(extent.key, extent.position, extent.size));
  WALRUS_CO_TRY(check_extent(extent, bytes.view()));
  co_return bytes;
}

Status check_extent(const Extent& extent, std::string_view bytes) {
  if (bytes.size() == extent.size && crc32c(bytes) == extent.crc) return {};
  return fail(ErrorCode::kCorrupt, fmt::format("{}: wrong checksum from byte {} on", extent.key, extent.position));
}

std::string UploadIndex::encode(const std::vector<Block>& blocks) {
  std::string bytes(kIndexMagic);
  for (const Block& block : blocks) {
    for (const std::uint64_t field :
         {block.end.value(), static_cast<std::uint64_t>(block.latest_ms), block.hash, block.version, block.nonce}) {
      append_little(bytes, field);
    }
    for (const std::uint32_t field : {block.number, block.position, block.size, block.crc, block.last_batch_crc}) {
      append_little(bytes, field);
    }
  }
  return bytes;
}

std::size_t UploadIndex::size() const {
  return bytes_.view().starts_with(kIndexMagic) ? (bytes_.size() - kIndexMagic.size()) / kIndexEntryBytes : 0;
}

Block UploadIndex::operator[](std::size_t i) const {
  const char* const at = bytes_.data() + kIndexMagic.size() + i * kIndexEntryBytes;
  const auto wide = [at](std::size_t field) { return load_little<std::uint64_t>(at + 8 * field); };
  const auto narrow = [at](std::size_t field) { return load_little<std::uint32_t>(at + 8 * kWideFields + 4 * field); };
  return {Offset(wide(0)), static_cast<std::int64_t>(wide(1)),
          wide(2),         wide(3),
          wide(4),         narrow(0),
          narrow(1),       narrow(2),
          narrow(3),       narrow(4)};
}

std::size_t UploadIndex::find(Offset offset) const {
  const auto all = std::views::iota(std::size_t{0}, size());
  return static_cast<std::size_t>(
      std::ranges::partition_point(all, [&](std::size_t i) { return (*this)[i].end <= offset; }) - all.begin());
}

std::set<std::string> UploadIndex::keys(const metadata::Upload& upload) const {
  std::set<std::string> keys{DataName::index_of(upload).key()};
  for (std::size_t i = 0; i < size(); ++i) keys.insert((*this)[i].extent(upload).key);
  return keys;
}

io::Flow<Result<UploadIndex>> download_index(object_store::Bucket& bucket, metadata::Upload upload) {
  WALRUS_CO_ASSIGN(SharedBytes bytes, co_await download(bucket, Extent::index_of(upload)));
  co_return read_index(upload, std::move(bytes));
}

Result<UploadIndex> read_index(const metadata::Upload& upload, SharedBytes bytes) {
  const bool has_only_producers = bytes.view() == kIndexMagic && upload.bytes() == 0 && upload.producers_bytes() > 0;
  UploadIndex index(std::move(bytes));
  if (has_only_producers || (index.size() > 0 && index[index.size() - 1].end >= Offset(upload.end()))) return index;
  return fail(ErrorCode::kCorrupt, DataName::index_of(upload).key() + " is not the index of this segment");
}

Result<storage::Batches> batches_in(const SharedBytes& block, Offset from, Offset limit, std::size_t max_bytes) {
  storage::Batches batches;
  std::size_t taken = 0;
  for (std::size_t at = 0; at < block.size() && from < limit && (taken == 0 || taken < max_bytes);) {
    WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(block.view().substr(at)));
    if (header.size > block.size() - at || header.base_offset > from) {
      return fail(ErrorCode::kCorrupt, "a block has a gap");
    }
    if (header.end_offset() > from) {
      if (taken > 0 && taken + header.size > max_bytes) break;
      batches.push_back(block.slice(at, header.size));
      taken += header.size;
      from = header.end_offset();
    }
    at += header.size;
  }
  if (batches.empty()) return fail(ErrorCode::kCorrupt, fmt::format("the block lacks offset {}", from));
  return batches;
}

}  // namespace walrus::backup
