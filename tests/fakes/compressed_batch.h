// Batches as Kafka producers compress them. Link PkgConfig::CODECS.
#pragma once

#include <lz4frame.h>
#include <snappy.h>
#include <string>
#include <string_view>
#include <zlib.h>
#include <zstd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "storage/record_batch.h"

namespace walrus {

/// In the framing of Java's snappy library: a header, then chunks, each preceded by its size.
inline std::string framed_snappy(std::string_view bytes) {
  std::string to("\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
  constexpr std::size_t kChunk = 32 * 1024;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(bytes.size(), kChunk))) {
    std::string chunk;
    snappy::Compress(bytes.data(), std::min(bytes.size(), kChunk), &chunk);
    char size[4];
    store_big(size, static_cast<std::uint32_t>(chunk.size()));
    to.append(size, sizeof size).append(chunk);
  }
  return to;
}

inline std::string gzip(std::string_view bytes) {
  z_stream stream = {};
  constexpr int kGzipHeader = 16;
  WALRUS_ASSERT(deflateInit2(&stream, 1, Z_DEFLATED, MAX_WBITS + kGzipHeader, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string to(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(to.data());
  stream.avail_out = static_cast<uInt>(to.size());
  WALRUS_ASSERT(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  to.resize(stream.total_out);
  deflateEnd(&stream);
  return to;
}

inline std::string lz4(std::string_view bytes, LZ4F_blockMode_t blocks) {
  LZ4F_preferences_t settings = LZ4F_INIT_PREFERENCES;
  settings.frameInfo.blockMode = blocks;
  std::string to(LZ4F_compressFrameBound(bytes.size(), &settings), '\0');
  to.resize(LZ4F_compressFrame(to.data(), to.size(), bytes.data(), bytes.size(), &settings));
  return to;
}

inline std::string compressed(std::string_view bytes, storage::Codec codec) {
  std::string to;
  switch (codec) {
    case storage::Codec::kNone:
      return std::string(bytes);
    case storage::Codec::kGzip:
      return gzip(bytes);
    case storage::Codec::kSnappy:
      snappy::Compress(bytes.data(), bytes.size(), &to);
      return to;
    case storage::Codec::kLz4:
      return lz4(bytes, LZ4F_blockIndependent);
    case storage::Codec::kZstd:
      to.resize(ZSTD_compressBound(bytes.size()));
      to.resize(ZSTD_compress(to.data(), to.size(), bytes.data(), bytes.size(), 1));
      return to;
  }
  return to;
}

/// `records`, compressed by `codec`, in place of the records of `batch`.
inline std::string with_records(std::string_view batch, storage::Codec codec, std::string_view records) {
  auto header = storage::parse_batch_header(batch);
  WALRUS_ASSERT(header.has_value());
  header->attributes =
      static_cast<std::uint16_t>((header->attributes & ~storage::kCodecBits) | static_cast<int>(codec));
  std::string to(storage::kBatchHeaderBytes, '\0');
  to += records;
  storage::store_batch_header(to, *header);
  return to;
}

/// The batch `plain` with its records compressed.
inline std::string compressed_batch(std::string_view plain, storage::Codec codec) {
  return with_records(plain, codec, compressed(plain.substr(storage::kBatchHeaderBytes), codec));
}

}  // namespace walrus
