#include "storage/decompress.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstring>
#include <lz4frame.h>
#include <snappy.h>
#include <string>
#include <zlib.h>
#include <zstd.h>

#include "base/bytes.h"
#include "base/limits.h"

namespace walrus::storage {
namespace {

std::unexpected<Error> not_decompressed(std::string_view codec, std::string_view why) {
  return fail(ErrorCode::kCorrupt, fmt::format("batch: {} records: {}", codec, why));
}

std::unexpected<Error> decompresses_too_far() {
  return fail(ErrorCode::kTooLarge,
              fmt::format("a batch may have {} MiB once inflated", limits::kMaxDecompressedBatchBytes / limits::kMiB));
}

std::unexpected<Error> second_frame(std::string_view codec) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("the records of a batch must be one {} frame: not all consumers read a second one", codec));
}

/// One or more gzip members.
class GzipDecompressor final : public Decompressor {
 public:
  GzipDecompressor(std::string_view from, Frames frames) : frames_(frames) {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(from.data()));  // zlib does not write there
    stream_.avail_in = static_cast<uInt>(from.size());
    constexpr int kGzipOnly = 16;
    ready_ = inflateInit2(&stream_, MAX_WBITS + kGzipOnly) == Z_OK;
  }
  ~GzipDecompressor() override { inflateEnd(&stream_); }

 private:
  Result<std::size_t> decompress(std::span<char> to) override {
    if (!ready_) return fail(ErrorCode::kOverloaded, "no memory to inflate a batch");
    stream_.next_out = reinterpret_cast<Bytef*>(to.data());
    stream_.avail_out = static_cast<uInt>(to.size());
    while (stream_.avail_out > 0 && !(whole_ && stream_.avail_in == 0)) {
      if (whole_ && frames_ == Frames::kOne) return second_frame("gzip");
      if (whole_) inflateReset(&stream_);
      const int result = ::inflate(&stream_, Z_NO_FLUSH);
      if (result != Z_OK && result != Z_STREAM_END) {
        return not_decompressed("gzip", stream_.msg != nullptr ? stream_.msg : "cut off");
      }
      whole_ = result == Z_STREAM_END;
    }
    return to.size() - stream_.avail_out;
  }

  const Frames frames_;
  z_stream stream_ = {};
  bool ready_ = false;
  bool whole_ = false;  // the last member has ended
};

/// One or more zstd frames.
class ZstdDecompressor final : public Decompressor {
 public:
  explicit ZstdDecompressor(std::string_view from) : from_{from.data(), from.size(), 0} {}

 private:
  Result<std::size_t> decompress(std::span<char> to) override {
    if (!context_) return fail(ErrorCode::kOverloaded, "no memory to inflate a batch");
    ZSTD_outBuffer out{to.data(), to.size(), 0};
    while (out.pos < out.size && !(whole_ && from_.pos == from_.size)) {
      const std::size_t before = out.pos + from_.pos;
      const std::size_t left = ZSTD_decompressStream(context_.get(), &out, &from_);
      if (ZSTD_isError(left) != 0) return not_decompressed("zstd", ZSTD_getErrorName(left));
      whole_ = left == 0;
      if (!whole_ && out.pos + from_.pos == before) return not_decompressed("zstd", "cut off");
    }
    return out.pos;
  }

  struct Free {
    void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  };
  std::unique_ptr<ZSTD_DCtx, Free> context_{ZSTD_createDCtx()};
  ZSTD_inBuffer from_;
  bool whole_ = false;  // the last frame has ended
};

/// One or more lz4 frames.
class Lz4Decompressor final : public Decompressor {
 public:
  Lz4Decompressor(std::string_view from, Frames frames) : frames_(frames), from_(from) {
    ready_ = LZ4F_isError(LZ4F_createDecompressionContext(&context_, LZ4F_VERSION)) == 0;
  }
  ~Lz4Decompressor() override { LZ4F_freeDecompressionContext(context_); }

 private:
  Result<std::size_t> decompress(std::span<char> to) override {
    if (!ready_) return fail(ErrorCode::kOverloaded, "no memory to inflate a batch");
    std::size_t done = 0;
    while (done < to.size() && !(whole_ && from_.empty())) {
      if (whole_ && frames_ == Frames::kOne) return second_frame("lz4");
      std::size_t taken = from_.size();
      std::size_t given = to.size() - done;
      const std::size_t left = LZ4F_decompress(context_, to.data() + done, &given, from_.data(), &taken, nullptr);
      if (LZ4F_isError(left) != 0) return not_decompressed("lz4", LZ4F_getErrorName(left));
      from_.remove_prefix(taken);
      done += given;
      whole_ = left == 0;
      if (!whole_ && taken == 0 && given == 0) return not_decompressed("lz4", "cut off");
    }
    return done;
  }

  const Frames frames_;
  LZ4F_dctx* context_ = nullptr;
  std::string_view from_;
  bool ready_ = false;
  bool whole_ = false;  // the last frame has ended
};

/// Snappy has no stream of its own. Java's library writes a header, then chunks of about 32 KiB, each after its size;
/// librdkafka writes one chunk and nothing else. A chunk can only be decompressed whole.
class SnappyDecompressor final : public Decompressor {
 public:
  explicit SnappyDecompressor(std::string_view from) : from_(from), framed_(from.starts_with(kMagic)) {
    if (framed_) from_.remove_prefix(std::min(from_.size(), kFrameHeaderBytes));
  }

 private:
  static constexpr std::string_view kMagic{"\x82SNAPPY\0", 8};
  static constexpr std::size_t kFrameHeaderBytes = 16;  // the magic and two versions

  Result<std::size_t> decompress(std::span<char> to) override {
    std::size_t done = 0;
    while (done < to.size()) {
      if (at_ == size_) {
        if (from_.empty()) break;
        WALRUS_TRY(next_chunk());
      }
      const std::size_t count = std::min(to.size() - done, size_ - at_);
      if (count > 0) std::memcpy(to.data() + done, chunk_.get() + at_, count);
      at_ += count;
      done += count;
    }
    return done;
  }

  Status next_chunk() {
    std::size_t bytes = from_.size();
    if (framed_) {
      if (from_.size() < sizeof(std::uint32_t)) return not_decompressed("snappy", "cut off");
      bytes = load_big<std::uint32_t>(from_.data());
      from_.remove_prefix(sizeof(std::uint32_t));
      if (bytes > from_.size()) return not_decompressed("snappy", "cut off");
    }
    std::size_t decompressed = 0;
    if (!snappy::GetUncompressedLength(from_.data(), bytes, &decompressed)) {
      return not_decompressed("snappy", "no length");
    }
    if (decompressed > limits::kMaxDecompressedBatchBytes) return decompresses_too_far();
    if (decompressed > capacity_) {
      chunk_ = std::make_unique_for_overwrite<char[]>(decompressed);
      capacity_ = decompressed;
    }
    if (!snappy::RawUncompress(from_.data(), bytes, chunk_.get())) return not_decompressed("snappy", "damaged");
    from_.remove_prefix(bytes);
    at_ = 0;
    size_ = decompressed;
    return {};
  }

  std::string_view from_;
  const bool framed_;
  std::unique_ptr<char[]> chunk_;  // decompressed
  std::size_t capacity_ = 0;       // of chunk_
  std::size_t size_ = 0;
  std::size_t at_ = 0;  // bytes of chunk_ that have been read
};

}  // namespace

Result<std::unique_ptr<Decompressor>> Decompressor::open(Codec codec, std::string_view compressed, Frames frames) {
  switch (codec) {
    case Codec::kGzip:
      return std::make_unique<GzipDecompressor>(compressed, frames);
    case Codec::kSnappy:
      return std::make_unique<SnappyDecompressor>(compressed);
    case Codec::kLz4:
      return std::make_unique<Lz4Decompressor>(compressed, frames);
    case Codec::kZstd:
      return std::make_unique<ZstdDecompressor>(compressed);
    case Codec::kNone:
      break;
  }
  return fail(ErrorCode::kUnsupported, fmt::format("batch: codec {} is not known", static_cast<unsigned>(codec)));
}

Result<std::size_t> Decompressor::read(std::span<char> to) {
  WALRUS_ASSIGN(const std::size_t count, decompress(to));
  total_ += count;
  if (total_ > limits::kMaxDecompressedBatchBytes) return decompresses_too_far();
  return count;
}

}  // namespace walrus::storage
