#include "storage/segment/segment_scan.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "base/limits.h"
#include "io/stored_file.h"
#include "storage/segment/claimed_extent.h"

namespace walrus::storage {
namespace {

constexpr std::uint64_t kSectorBytes = 4 * limits::kKiB;
constexpr std::size_t kMagicAt = 16;
constexpr std::uint64_t kProvenChainBytes = 4 * limits::kMiB;
constexpr std::size_t kManyBatches = 16;
constexpr std::size_t kMaxComparedChains = 256;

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

/// The first bytes from `from.position` on that are an intact batch, with `from.offset` or a higher one.
Result<std::optional<OffsetPosition>> search_batch(Piece& piece, OffsetPosition from, std::uint64_t size) {
  std::uint64_t position = from.position;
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
    if (load_big<std::uint64_t>(bytes.data()) >= from.offset.value()) {
      const auto batch = checked_batch(piece, position);
      if (batch) return OffsetPosition{batch->base_offset, position};
      if (batch.error().code != ErrorCode::kCorrupt) return fail(batch.error());
    }
    ++position;
  }
  return std::nullopt;
}

/// Where the batch at `at` ends by its header, which no CRC has confirmed. Nothing unless the header has that offset.
Result<std::optional<OffsetPosition>> end_by_header(Piece& piece, OffsetPosition at) {
  const auto bytes = piece.at(at.position, kBatchHeaderBytes);
  if (!bytes && bytes.error().code != ErrorCode::kCorrupt) return fail(bytes.error());
  if (!bytes || bytes->size() < kBatchHeaderBytes || (*bytes)[kMagicAt] != 2) return std::nullopt;
  const ClaimedExtent claimed(bytes->data());
  if (claimed.base != at.offset.value() || claimed.bytes < kBatchHeaderBytes) return std::nullopt;
  return OffsetPosition{at.offset + claimed.offsets, at.position + claimed.bytes};
}

/// Batches whose headers follow each other.
struct Chain {
  OffsetPosition begin;
  OffsetPosition end;
  std::size_t batches = 0;
  bool is_proven = false;  ///< it reaches the end of the file, or is too long to be a record's value or a stray block
};

/// A single zero byte after the chain proves little: a record without headers ends with one.
bool ends_with_cut_header(Piece& piece, const Chain& chain, std::uint64_t size) {
  if (chain.end.position + kBatchHeaderBytes <= size) return false;
  std::string base(sizeof(std::uint64_t), '\0');
  store_big<std::uint64_t>(base.data(), chain.end.offset.value());
  const std::string_view rest = piece.at(chain.end.position, kBatchHeaderBytes).value_or("").substr(0, base.size());
  return base.starts_with(rest) && (rest.size() > 1 || chain.batches >= kManyBatches);
}

Result<Chain> follow_headers(Piece& piece, OffsetPosition begin, std::uint64_t size) {
  Chain chain{.begin = begin, .end = begin};
  for (OffsetPosition last = begin; !chain.is_proven;) {
    WALRUS_ASSIGN(const auto next, end_by_header(piece, chain.end));
    if (!next) {
      chain.is_proven = ends_with_cut_header(piece, chain, size);
      // No header confirms the length of the last batch, which may reach over intact ones.
      if (!chain.is_proven && chain.batches > 1 && !checked_batch(piece, last.position)) chain.end = last;
      break;
    }
    last = std::exchange(chain.end, *next);
    ++chain.batches;
    chain.is_proven =
        next->position >= size || (chain.batches > 1 && next->position - begin.position >= kProvenChainBytes);
  }
  return chain;
}

/// Whether the first of the chains fits its neighbours, and so belongs to the segment.
bool is_plausible(const std::deque<Chain>& chains, const std::optional<Chain>& rejected, std::uint64_t size) {
  const Chain& chain = chains.front();
  if (chain.is_proven) return true;
  const auto outweighs = [&chain](const Chain& other) {
    return chain.batches > other.batches &&
           chain.end.position - chain.begin.position > 2 * (other.end.position - other.begin.position);
  };
  // Both would be values in one batch.
  if (rejected && rejected->end.offset == chain.begin.offset && !outweighs(*rejected)) return false;
  if (chain.end.position + kBatchHeaderBytes > (chains.size() == 1 ? size : chains[1].begin.position)) return false;
  const auto fits = [&](const Chain& later) { return chain.end.offset < later.begin.offset; };
  return chains.size() == 1 ||
         ((fits(chains[1]) || outweighs(chains[1])) && (!chains.back().is_proven || fits(chains.back())));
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
  Piece piece(file, size);
  std::optional<Offset> after_cut;
  // If only bodies are damaged, the headers lead to the next batch.
  for (OffsetPosition at = damaged;;) {
    WALRUS_ASSIGN(const auto next, end_by_header(piece, at));
    // If the file was cut within the batch, all that follows are its records. Otherwise its length is damaged.
    if (next && next->position > size) after_cut = next->offset;
    if (!next || next->position > size) break;
    if (next->position == size) return std::nullopt;
    WALRUS_ASSIGN(const auto after_next, end_by_header(piece, *next));
    if (!after_next) break;
    const auto batch = checked_batch(piece, next->position);
    if (batch) return next;
    if (batch.error().code != ErrorCode::kCorrupt) return fail(batch.error());
    at = *next;
  }
  std::deque<Chain> chains;
  std::optional<Chain> rejected;
  for (OffsetPosition from{after_cut.value_or(damaged.offset + 1), damaged.position + 1};; chains.pop_front()) {
    while (chains.empty() || (!chains.back().is_proven && chains.size() < kMaxComparedChains &&
                              from.position - chains.front().end.position < 2 * kProvenChainBytes)) {
      WALRUS_ASSIGN(const auto begin, search_batch(piece, from, size));
      from.position = size;
      if (!begin) break;
      WALRUS_ASSIGN(const Chain chain, follow_headers(piece, *begin, size));
      from.position = chain.end.position;
      chains.push_back(chain);
    }
    if (chains.empty()) return std::nullopt;
    const Chain& chain = chains.front();
    const bool may_be_a_value =
        after_cut && chain.begin.offset != after_cut && !(chain.is_proven && chain.end.position <= size);
    if (!may_be_a_value && is_plausible(chains, rejected, size)) return chain.begin;
    rejected = chain;
  }
}

}  // namespace walrus::storage
