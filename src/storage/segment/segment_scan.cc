#include "storage/segment/segment_scan.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/limits.h"
#include "io/stored_file.h"

namespace walrus::storage {
namespace {

constexpr std::uint64_t kSectorBytes = 4 * limits::kKiB;

/// The piece of the file that is in memory.
class Piece {
 public:
  Piece(io::File& file, std::uint64_t size) : file_(file), size_(size) {}

  /// Bytes from `position`: at least `min_bytes` unless the file ends before. kCorrupt if they have a bad sector.
  Result<std::string_view> at(std::uint64_t position, std::size_t min_bytes) {
    const std::uint64_t there = size_ - std::min(position, size_);
    min_bytes = static_cast<std::size_t>(std::min<std::uint64_t>(min_bytes, there));
    if (position < start_ || position + min_bytes > start_ + bytes_.size()) {
      const std::size_t wanted = std::max(min_bytes, kPieceBytes);
      bytes_.resize(static_cast<std::size_t>(std::min<std::uint64_t>(wanted, there)));
      start_ = position;
      auto read = file_.read(position, bytes_.data(), bytes_.size());
      // A bad sector further on must not hide the batches before it.
      if (!read && read.error().code == ErrorCode::kIo) read = read_by_sectors(min_bytes);
      bytes_.resize(read.value_or(0));
      if (!read) return fail(read.error());
    }
    return std::string_view(bytes_).substr(position - start_);
  }
  /// Whether at() has failed at a bad sector.
  bool met_bad_sector() const { return met_bad_sector_; }

 private:
  Result<std::size_t> read_by_sectors(std::size_t min_bytes) {
    std::size_t done = 0;
    while (done < bytes_.size()) {
      const std::size_t size = std::min(bytes_.size() - done, kSectorBytes - (start_ + done) % kSectorBytes);
      const auto read = file_.read(start_ + done, bytes_.data() + done, size);
      if (!read && read.error().code != ErrorCode::kIo) return read;
      if (!read && done < min_bytes) {
        met_bad_sector_ = true;
        return fail(ErrorCode::kCorrupt, read.error().detail);
      }
      done += read.value_or(0);
      if (read != size) break;
    }
    return done;
  }

  static constexpr std::size_t kPieceBytes = 256 * limits::kKiB;
  io::File& file_;
  const std::uint64_t size_;
  std::string bytes_;
  std::uint64_t start_ = 0;
  bool met_bad_sector_ = false;
};

/// The batch at `position`, checked; kCorrupt when there is none.
Result<BatchHeader> checked_batch(Piece& piece, std::uint64_t position) {
  WALRUS_ASSIGN(std::string_view bytes, piece.at(position, kBatchHeaderBytes));
  if (bytes.size() >= 12) {
    // parse_batch_header() needs the whole batch: read it, unless its length is impossible.
    const std::uint64_t length = std::uint64_t{load_big<std::uint32_t>(bytes.data() + 8)} + 12;
    if (length > bytes.size() && length < INT32_MAX) {
      WALRUS_ASSIGN(bytes, piece.at(position, static_cast<std::size_t>(length)));
    }
  }
  WALRUS_ASSIGN(const BatchHeader header, parse_batch_header(bytes));
  return check_batch(bytes.substr(0, header.size));
}

}  // namespace

Result<Offset> first_offset(io::File& file) {
  std::string bytes(kBatchHeaderBytes, '\0');
  const auto read = io::read_stored_bytes(file, 0, bytes.data(), bytes.size());
  if (!read && read.error().code != ErrorCode::kCorrupt) return fail(read.error());
  if (read != bytes.size() || bytes[16] != 2) return Offset();
  return Offset(load_big<std::uint64_t>(bytes.data()));
}

Result<ScanEnd> scan_batches(io::File& file, OffsetPosition from, std::uint64_t size, const BatchVisitor& visit) {
  Piece piece(file, size);
  ScanEnd result{.end = from};
  while (result.end.position < size) {
    const auto batch = checked_batch(piece, result.end.position);
    if (!batch) {
      if (batch.error().code != ErrorCode::kCorrupt) return fail(batch.error());
      result.damage = batch.error().detail;
      result.unreadable = piece.met_bad_sector();
      return result;
    }
    if (batch->base_offset != result.end.offset) {
      result.damage = fmt::format("offset {} instead of {}", batch->base_offset, result.end.offset);
      return result;
    }
    if (visit) visit(*batch, result.end.position);
    result.end = {batch->end_offset(), result.end.position + batch->size};
  }
  return result;
}

Result<std::optional<OffsetPosition>> find_next_batch(io::File& file, OffsetPosition damaged, std::uint64_t size) {
  constexpr std::size_t kMagicAt = 16;
  Piece piece(file, size);
  std::uint64_t position = damaged.position + 1;
  while (position + kBatchHeaderBytes <= size) {
    const auto readable = piece.at(position, kBatchHeaderBytes);
    if (!readable && readable.error().code == ErrorCode::kCorrupt) {
      position += kSectorBytes - position % kSectorBytes;
      continue;
    }
    WALRUS_ASSIGN(const std::string_view bytes, readable);
    if (bytes.size() < kBatchHeaderBytes) break;
    // The search may cover the whole file, so it jumps from one possible magic byte to the next.
    const std::size_t magic = bytes.find('\2', kMagicAt);
    const std::size_t skipped = (magic == std::string_view::npos ? bytes.size() : magic) - kMagicAt;
    if (skipped > 0) {
      position += skipped;
      continue;
    }
    if (load_big<std::uint64_t>(bytes.data()) >= damaged.offset.value()) {
      const auto batch = checked_batch(piece, position);
      if (batch) return OffsetPosition{batch->base_offset, position};
      if (batch.error().code != ErrorCode::kCorrupt) return fail(batch.error());
    }
    ++position;
  }
  return std::nullopt;
}

}  // namespace walrus::storage
