// Decompresses the records of a compressed batch piece by piece, so that a caller needs no memory for all of them.
//
// Codecs: gzip, snappy (raw, and in the framing of Java's snappy library), lz4 frames and zstd frames. No more than
// limits::kMaxDecompressedBatchBytes come out of one batch. One thread each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "base/result.h"
#include "storage/record_batch.h"

namespace walrus::storage {

class Decompressor {
 public:
  /// How many gzip or lz4 frames are accepted. Some clients read only the first: Java's for lz4, librdkafka for gzip.
  enum class Frames : std::uint8_t { kAny, kOne };

  /// `compressed` must outlive the decompressor. kUnsupported for a codec that is not in the list above.
  static Result<std::unique_ptr<Decompressor>> open(Codec codec, std::string_view compressed, Frames frames);
  virtual ~Decompressor() = default;
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;

  /// Writes the next bytes to the front of `to`, and returns their number: less than to.size() only at the end.
  /// kCorrupt when the bytes are not what the codec writes; kTooLarge when too many come out.
  Result<std::size_t> read(std::span<char> to);

 protected:
  Decompressor() = default;

 private:
  virtual Result<std::size_t> decompress(std::span<char> to) = 0;

  std::size_t total_ = 0;
};

}  // namespace walrus::storage
