#include "storage/segment/segment_scan.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "io/stored_file.h"
#include "storage/segment/claimed_extent.h"

namespace walrus::storage {
namespace {

constexpr std::uint64_t kSectorBytes = 4 * limits::kKiB;
constexpr std::size_t kMagicAt = 16;
constexpr std::size_t kCrcAt = 17;
constexpr std::size_t kRecordCountAt = 57;
constexpr std::uint64_t kProvenChainBytes = 4 * limits::kMiB;
constexpr std::size_t kManyBatches = 16;
constexpr std::size_t kMaxComparedChains = 256;

/// The piece of the file that is in memory.
class Piece {
 public:
  Piece(io::File& file, std::uint64_t size, const std::atomic<bool>* stop = nullptr)
      : file_(file), size_(size), stop_(stop) {}

  /// Bytes from `position`: at least `min_bytes` unless the file ends before. kCorrupt if they have a bad sector.
  Result<std::string_view> at(std::uint64_t position, std::size_t min_bytes) {
    const std::uint64_t there = size_ - std::min(position, size_);
    min_bytes = static_cast<std::size_t>(std::min<std::uint64_t>(min_bytes, there));
    if (position < start_ || position + min_bytes > start_ + bytes_.size()) {
      if (stop_ != nullptr && *stop_) return fail(ErrorCode::kShuttingDown);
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
  const std::atomic<bool>* const stop_;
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
    if (length > bytes.size() && length <= limits::kMaxPeerMessageBytes) {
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

/// The `count` bytes at `position`; empty if the file ends before them, or they have a bad sector.
Result<std::string_view> exactly(Piece& piece, std::uint64_t position, std::size_t count) {
  const auto bytes = piece.at(position, count);
  if (!bytes && bytes.error().code != ErrorCode::kCorrupt) return fail(bytes.error());
  return bytes && bytes->size() >= count ? bytes->substr(0, count) : std::string_view();
}

/// How many offsets `batch` has, if its CRC is right. Unless it was compacted, it has as many offsets as records, so
/// one of these two numbers may be damaged.
std::optional<std::uint64_t> offsets_by_crc(std::string_view batch) {
  const auto has_right_crc = [](std::string_view bytes) {
    return crc32c(bytes.substr(kCrcAt + sizeof(std::uint32_t))) == load_big<std::uint32_t>(bytes.data() + kCrcAt);
  };
  const std::uint64_t offsets = ClaimedExtent(batch.data()).offsets;
  const std::uint64_t records = load_big<std::uint32_t>(batch.data() + kRecordCountAt);
  if (has_right_crc(batch)) return offsets;
  if (offsets == records) return std::nullopt;
  std::string mended(batch);
  for (const std::uint64_t count : {offsets, records}) {
    store_big<std::uint32_t>(mended.data() + ClaimedExtent::kLastOffsetDeltaAt, static_cast<std::uint32_t>(count - 1));
    store_big<std::uint32_t>(mended.data() + kRecordCountAt, static_cast<std::uint32_t>(count));
    if (count > 0 && has_right_crc(mended)) return count;
  }
  return std::nullopt;
}

/// Where the batch at `at` ends by its CRC. Its base offset and its magic may be damaged, one bit of its length, and
/// one of its counts.
Result<std::optional<OffsetPosition>> end_by_crc(Piece& piece, OffsetPosition at, std::uint64_t size) {
  WALRUS_ASSIGN(const std::string_view header, exactly(piece, at.position, kBatchHeaderBytes));
  if (header.empty()) return std::nullopt;
  const ClaimedExtent claimed(header.data());
  for (std::uint64_t flip = 0; flip <= UINT32_MAX; flip = std::max<std::uint64_t>(1, 2 * flip)) {
    const std::uint64_t bytes = ClaimedExtent::kLengthEndsAt + ((claimed.bytes - ClaimedExtent::kLengthEndsAt) ^ flip);
    const OffsetPosition end{at.offset + claimed.offsets, at.position + bytes};
    if (bytes < kBatchHeaderBytes || bytes > limits::kMaxPeerMessageBytes || end.position > size) continue;
    if (flip != 0 && end.position < size) {  // reading the next header costs less than a CRC for each length
      WALRUS_ASSIGN(const std::string_view next, exactly(piece, end.position, kBatchHeaderBytes));
      if (next.empty() || (next[kMagicAt] != 2 && ClaimedExtent(next.data()).base != end.offset.value())) continue;
    }
    WALRUS_ASSIGN(const std::string_view batch, exactly(piece, at.position, static_cast<std::size_t>(bytes)));
    const auto offsets = batch.empty() ? std::nullopt : offsets_by_crc(batch);
    if (offsets) return OffsetPosition{at.offset + *offsets, end.position};
  }
  return std::nullopt;
}

/// Passes batches as end_by_crc() does, up to a header that has the expected offset.
/// The end of the file confirms only a single batch: several might have later offsets with good reason.
Result<std::optional<OffsetPosition>> pass_by_crcs(Piece& piece, OffsetPosition at, std::uint64_t size) {
  for (std::size_t passed = 0; passed < kManyBatches; ++passed) {
    WALRUS_ASSIGN(const auto end, end_by_crc(piece, at, size));
    if (!end || end->position == size) return passed == 0 ? end : std::nullopt;
    WALRUS_ASSIGN(const auto after, end_by_header(piece, *end));
    if (after) return end;
    at = *end;
  }
  return std::nullopt;
}

/// Whether its CRC or its count of records confirms how many offsets the batch has. Only then is it the next batch's
/// fault if that begins with another offset than expected.
bool has_sure_offsets(Piece& piece, std::uint64_t position) {
  const std::string_view header = exactly(piece, position, kBatchHeaderBytes).value_or("");
  if (header.empty()) return false;
  return load_big<std::uint32_t>(header.data() + kRecordCountAt) == ClaimedExtent(header.data()).offsets ||
         checked_batch(piece, position).has_value();
}

/// The first boundary after the damaged batch at `at` that a header with the expected offset confirms, or the end of
/// the file. If the damage is in one field, either the batch's CRC or its length leads there.
Result<std::optional<OffsetPosition>> pass_damaged(Piece& piece, OffsetPosition at, std::uint64_t size) {
  WALRUS_ASSIGN(const auto proven, pass_by_crcs(piece, at, size));
  if (proven) return proven;
  WALRUS_ASSIGN(const auto claimed, end_by_header(piece, at));
  if (!claimed || claimed->position > size) return std::nullopt;
  if (claimed->position == size) return claimed;
  WALRUS_ASSIGN(const auto after, end_by_header(piece, *claimed));
  if (after) return claimed;
  if (!has_sure_offsets(piece, at.position)) return std::nullopt;
  return pass_by_crcs(piece, *claimed, size);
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
    WALRUS_ASSIGN(auto next, end_by_header(piece, chain.end));
    if (!next && has_sure_offsets(piece, last.position)) {
      WALRUS_ASSIGN(next, pass_by_crcs(piece, chain.end, size));
    }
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

/// Whether the bytes before the chain give its length, as those before a record's key, value or header do.
bool has_length_prefix(Piece& piece, const Chain& chain) {
  constexpr std::size_t kMaxVarintBytes = 10;
  char varint[kMaxVarintBytes];
  const auto length = static_cast<std::int64_t>(chain.end.position - chain.begin.position);
  const std::string_view prefix(varint, store_varint(varint, length));
  return chain.begin.position >= prefix.size() &&
         piece.at(chain.begin.position - prefix.size(), prefix.size()).value_or("").starts_with(prefix);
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

Result<ScanEnd> scan_in(Piece& piece, OffsetPosition from, std::uint64_t size, const BatchVisitor& visit) {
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

Result<std::optional<OffsetPosition>> find_next_in(Piece& piece, OffsetPosition damaged, std::uint64_t size,
                                                   bool may_be_cut) {
  for (;;) {
    WALRUS_ASSIGN(const auto next, pass_damaged(piece, damaged, size));
    if (!next) break;
    if (next->position == size) return std::nullopt;
    const auto batch = checked_batch(piece, next->position);
    if (batch) return next;
    if (batch.error().code != ErrorCode::kCorrupt) return fail(batch.error());
    damaged = *next;
  }
  // If the file was cut within the batch, all that follows are its records. Otherwise its length is damaged.
  WALRUS_ASSIGN(const auto claimed, end_by_header(piece, damaged));
  std::optional<Offset> after_cut;
  if (claimed && claimed->position > size && may_be_cut) after_cut = claimed->offset;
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
    if (!may_be_a_value && is_plausible(chains, rejected, size) && !has_length_prefix(piece, chain)) return chain.begin;
    rejected = chain;
  }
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
  return scan_in(piece, from, size, visit);
}

Result<std::optional<OffsetPosition>> find_next_batch(io::File& file, OffsetPosition damaged, std::uint64_t size) {
  Piece piece(file, size);
  return find_next_in(piece, damaged, size, /*may_be_cut=*/true);
}

Result<std::vector<IntactRun>> find_intact_runs(io::File& file, OffsetPosition from, std::optional<std::uint64_t> end,
                                                const std::atomic<bool>& stop) {
  WALRUS_ASSIGN(std::uint64_t size, file.size());
  const bool may_be_cut = !end || *end > size;
  if (!may_be_cut) size = *end;
  if (size > from.position) file.drop_cached(from.position, size - from.position);  // the page cache can hide damage
  Piece piece(file, size, &stop);
  std::vector<IntactRun> runs;
  for (std::optional<OffsetPosition> next = from; next;) {
    const std::size_t first = runs.size();
    const auto note = [&](const BatchHeader& batch, std::uint64_t position) {
      if (runs.size() > first && position < runs.back().begin.position + limits::kIndexIntervalBytes) return;
      runs.push_back({.begin = {batch.base_offset, position}, .end = {}});
    };
    WALRUS_ASSIGN(const ScanEnd scanned, scan_in(piece, *next, size, note));
    for (IntactRun& run : std::span(runs).subspan(first)) run.end = scanned.end;
    if (scanned.damage.empty()) break;
    WALRUS_ASSIGN(next, find_next_in(piece, scanned.end, size, may_be_cut));
  }
  return runs;
}

}  // namespace walrus::storage
