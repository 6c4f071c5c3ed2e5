// The index of an upload lists the blocks of a segment: runs of whole batches, each within one object and with a
// checksum (docs/internals/format/bucket.md). The metadata has the checksum of the index. Safe with any bytes.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/format/layout.h"
#include "base/ids.h"
#include "object_store/bucket.h"
#include "storage/segment.h"

namespace walrus::backup {

inline constexpr std::size_t kBlockBytes = std::size_t{1} << 20;
/// Begins a shared object. For each of its uploads the last block, the index and the producer snapshot follow.
inline constexpr std::string_view kSharedMagic = "WALRUSS1";

/// Bytes of an object whose checksum is known.
struct Extent {
  std::string key;
  std::uint64_t position = 0;
  std::size_t size = 0;
  std::uint32_t crc = 0;

  static Extent index_of(const metadata::Upload& upload);
  /// Empty if the upload has no producer snapshot.
  static Extent producers_of(const metadata::Upload& upload);
};

/// The error says that an object is missing or wrong, and not that the bucket cannot be read.
inline bool is_damage(const Error& error) {
  return error.code == ErrorCode::kNotFound || error.code == ErrorCode::kCorrupt ||
         error.code == ErrorCode::kUnsupported;
}

/// kCorrupt if the size or the checksum differs from the extent's.
io::Flow<Result<SharedBytes>> download(object_store::Bucket& bucket, Extent extent);

/// The check of download(), for bytes that were already read from the extent.
Status check_extent(const Extent& extent, std::string_view bytes);

struct Block {
  Offset end;
  std::int64_t latest_ms = INT64_MIN;
  std::uint64_t hash = 0;     ///< the hash of the segment up to `end`
  std::uint64_t version = 0;  ///< with `nonce` and `number`: names the object, perhaps of an earlier upload
  std::uint64_t nonce = 0;
  std::uint32_t number = 0;  ///< 0: the block is in the shared object that has the index
  std::uint32_t position = 0;
  std::uint32_t size = 0;
  std::uint32_t crc = 0;
  std::uint32_t last_batch_crc = 0;

  Extent extent(const metadata::Upload& upload) const;
};

class UploadIndex {
 public:
  explicit UploadIndex(SharedBytes bytes) : bytes_(std::move(bytes)) {}
  static std::string encode(const std::vector<Block>& blocks);

  /// 0 if the bytes are no index.
  std::size_t size() const;
  Block operator[](std::size_t i) const;
  /// The first block that ends after the offset; size() if none does.
  std::size_t find(Offset offset) const;
  /// The keys of all objects of the upload, including that of the index.
  std::set<std::string> keys(const metadata::Upload& upload) const;

 private:
  SharedBytes bytes_;
};

/// kCorrupt unless the object is an index that reaches the upload's end.
io::Flow<Result<UploadIndex>> download_index(object_store::Bucket& bucket, metadata::Upload upload);
/// Like download_index(), for bytes that were already read from Extent::index_of().
Result<UploadIndex> read_index(const metadata::Upload& upload, SharedBytes bytes);

/// The block's batches with records in [from, limit), up to about `max_bytes`. kCorrupt unless they are consecutive and
/// the first one covers `from`.
Result<storage::Batches> batches_in(const SharedBytes& block, Offset from, Offset limit, std::size_t max_bytes);

}  // namespace walrus::backup
