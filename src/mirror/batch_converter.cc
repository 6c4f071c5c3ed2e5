#include "mirror/batch_converter.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "admin/mirrors.h"
#include "base/limits.h"
#include "mirror/message_set.h"
#include "storage/checked_batch.h"
#include "storage/plain_batch.h"
#include "storage/transaction_batch.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kLengthPosition = 8;
constexpr std::size_t kLengthEnd = 12;
constexpr std::size_t kMagicPosition = 16;
constexpr std::uint64_t kMaxGapBatchOffsets = limits::kMaxSegmentEntriesSetting;

}  // namespace

std::vector<ConvertedBatch> gap_batches(Offset first, Offset end, std::int32_t source_epoch, bool is_skipped) {
  std::vector<ConvertedBatch> batches;
  for (; first < end; first = batches.back().end) {
    storage::BatchHeader header{
        .base_offset = first,
        .last_offset_delta = static_cast<std::uint32_t>(std::min(end - first, kMaxGapBatchOffsets) - 1),
        .first_timestamp_ms = -1,
        .max_timestamp_ms = -1};
    batches.push_back(
        {std::string(storage::kBatchHeaderBytes, '\0'), first, header.end_offset(), source_epoch, is_skipped});
    storage::store_batch_header(batches.back().bytes, header);
  }
  return batches;
}

bool may_have_cleaned_tail(std::string_view source_cluster, bool is_compacted) {
  return is_compacted && !admin::is_walrus_cluster(source_cluster);
}

BatchConverter::BatchConverter(const kafka::FetchResponse::Partition& fetched, Offset next, bool may_skip)
    : rest_(fetched.records.batches.empty() ? std::string_view() : fetched.records.batches.front().view()),
      last_stable_(fetched.last_stable_offset),
      may_skip_(may_skip),
      first_(next),
      covered_(next),
      next_(next) {
  if (fetched.aborted) aborted_ = *fetched.aborted;
  std::ranges::sort(aborted_, std::greater(), &kafka::FetchResponse::Aborted::first_offset);
}

std::uint64_t BatchConverter::step() {
  if (error_ || rest_.size() <= kMagicPosition || next_ - first_ > kMaxGapBatchOffsets) return 0;
  const std::size_t size = kLengthEnd + load_big<std::uint32_t>(rest_.data() + kLengthPosition);
  if (size > rest_.size()) return 0;  // the Fetch's byte limit has cut the batch off
  std::uint64_t budget = UINT64_MAX;
  Status converted;
  if (rest_[kMagicPosition] == 0 || rest_[kMagicPosition] == 1) {
    const Result<std::string> batch = take_old_messages(rest_);
    converted = batch ? convert(*batch, budget) : fail(batch.error());
  } else {
    const std::string_view batch = rest_.substr(0, size);
    rest_.remove_prefix(size);
    converted = convert(batch, budget);
    if (!converted && next_ == first_ && !storage::check_batch(batch)) {
      converted = skip_damaged(batch, converted.error());
    }
  }
  if (!converted) {
    error_ = fmt::format("the source's batch at offset {} cannot be stored: {}", next_, converted.error().message());
  }
  return UINT64_MAX - budget;
}

Status BatchConverter::convert(std::string_view bytes, std::uint64_t& budget) {
  WALRUS_ASSIGN(storage::BatchHeader header, storage::parse_batch_header(bytes));
  std::string batch;
  Status storable;
  if (header.records == 0) {  // an empty batch may name a codec, but has nothing to decompress
    WALRUS_TRY(storage::check_batch(bytes));
    budget -= bytes.size();
  } else if (auto checked = storage::CheckedBatch::check(bytes, {.from_log = true}, budget)) {
    header = checked->header();
    batch = std::move(*checked).take_bytes();
  } else if (checked.error().code == ErrorCode::kTooLarge || checked.error().code == ErrorCode::kInvalidArgument) {
    storable = fail(checked.error());  // its CRC is right, so its header can be trusted
  } else {
    return fail(checked.error());
  }
  if (next_ != first_ && header.base_offset < next_) {
    batches_.clear();  // no checksum covers a base offset, so an earlier batch may be the damaged one
    next_ = covered_ = first_;
    return fail(ErrorCode::kCorrupt, "the offsets after it go back");
  }
  WALRUS_ASSIGN(const bool for_readers, is_for_readers(header, bytes));
  if (header.end_offset() <= next_) return {};
  const std::int32_t epoch = std::max(static_cast<std::int32_t>(header.leader_epoch), -1);
  if (std::cmp_greater(header.end_offset().value(), last_stable_) || (epoch != epoch_ && ++epochs_ > kMaxEpochs)) {
    rest_ = {};
    return {};
  }
  if (header.end_offset() - next_ > limits::kMaxSourceGap || header.end_offset().value() > INT64_MAX / 2) {
    return fail(ErrorCode::kCorrupt, fmt::format("it jumps to offset {}", header.base_offset));
  }
  if (epoch != epoch_) cover_gap();
  epoch_ = epoch;
  const bool lacks_records = !header.control() && header.records <= header.last_offset_delta;
  found_removed_ = found_removed_ || header.base_offset > next_ || lacks_records;
  if (for_readers && !storable) return skip(header, storable.error());
  if (for_readers && header.records > 0) return add_records(std::move(batch), header);
  if (!for_readers) marker_ms_ = header.max_timestamp_ms;
  next_ = header.end_offset();
  return {};
}

Result<bool> BatchConverter::is_for_readers(const storage::BatchHeader& header, std::string_view batch) {
  for (; !aborted_.empty() && std::cmp_less(aborted_.back().first_offset, header.end_offset().value());
       aborted_.pop_back()) {
    aborting_.insert(aborted_.back().producer_id);
  }
  if (!header.control()) return !header.transactional() || !aborting_.contains(header.producer_id);
  if (header.records == 0 || !aborting_.contains(header.producer_id)) return false;
  WALRUS_ASSIGN(const storage::Marker marker, storage::parse_marker(batch));
  if (!marker.commit) aborting_.erase(header.producer_id);
  return false;
}

Status BatchConverter::skip(const storage::BatchHeader& header, const Error& refusal) {
  if (!may_skip_) {
    return fail(refusal.code, fmt::format("{}; a skip would give up offsets {} to {}", refusal.detail,
                                          header.base_offset, header.end_offset().value() - 1));
  }
  next_ = std::max(next_, header.base_offset);
  cover_gap();
  std::ranges::move(gap_batches(next_, header.end_offset(), epoch_, /*is_skipped=*/true), std::back_inserter(batches_));
  next_ = covered_ = header.end_offset();
  return {};
}

/// The damage may be in the header. So the batch ends where the next one begins, or else where its two counts agree.
Status BatchConverter::skip_damaged(std::string_view batch, const Error& damage) {
  const auto own = storage::parse_batch_header(batch);
  std::uint64_t end = own && own->records == own->last_offset_delta + 1 ? own->end_offset().value() : 0;
  if (rest_.size() >= kLengthPosition) end = load_big<std::uint64_t>(rest_.data());
  if (end <= next_.value() || std::cmp_greater(end, last_stable_) || Offset(end) - next_ > kMaxGapBatchOffsets) {
    return fail(damage);
  }
  rest_ = {};  // it may have been a marker, so the list of aborted transactions must be fetched again
  return skip({.base_offset = next_, .last_offset_delta = static_cast<std::uint32_t>(Offset(end) - next_ - 1)}, damage);
}

void BatchConverter::cover_cleaned_tail() {
  const Offset end(static_cast<std::uint64_t>(std::max<std::int64_t>(last_stable_, 0)));
  if (end <= next_ || end - next_ > limits::kMaxSourceGap) return;
  next_ = end;
  found_removed_ = true;
}

Status BatchConverter::add_records(std::string batch, storage::BatchHeader header) {
  if (header.base_offset < next_) {
    storage::DecompressionBudget budget;
    WALRUS_ASSIGN(const SharedBytes plain, storage::plain(SharedBytes(std::move(batch)), budget));
    WALRUS_ASSIGN(const SharedBytes rest, storage::cut(plain, next_, header.end_offset()));
    batch = rest.view();
    const std::uint16_t kind_of_time = header.attributes & storage::kLogAppendTimeBit;
    WALRUS_ASSIGN(header, storage::parse_batch_header(batch));
    header.attributes = kind_of_time;
  }
  next_ = header.base_offset;
  cover_gap();
  header.attributes &= storage::kCodecBits | storage::kLogAppendTimeBit;
  header.leader_epoch = 0;
  header.producer_id = -1;
  header.producer_epoch = -1;
  header.base_sequence = -1;
  storage::store_batch_header(batch, header);
  next_ = covered_ = header.end_offset();
  latest_ms_ = header.max_timestamp_ms;
  batches_.push_back({std::move(batch), header.base_offset, next_, epoch_});
  return {};
}

void BatchConverter::cover_gap() {
  if (covered_ == next_) return;
  std::ranges::move(gap_batches(covered_, next_, epoch_), std::back_inserter(batches_));
  if (marker_ms_) batches_.back().bytes = storage::placeholder_marker_batch(batches_.back().base, next_, *marker_ms_);
  marker_ms_.reset();
  covered_ = next_;
}

std::vector<ConvertedBatch> BatchConverter::take_batches() {
  cover_gap();
  return std::move(batches_);
}

}  // namespace walrus::mirror
