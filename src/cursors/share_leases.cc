#include "cursors/share_leases.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/record_batch.h"

namespace walrus::cursors {
namespace {

/// The offsets of the batch that have records. Only a batch with gaps is decoded.
Result<std::vector<metadata::OffsetRange>> record_ranges(const SharedBytes& batch, const storage::BatchHeader& header) {
  std::vector<metadata::OffsetRange> ranges;
  if (header.records == header.last_offset_delta + 1) {
    ranges.push_back({.begin = header.base_offset, .end = header.end_offset()});
    return ranges;
  }
  for (storage::BatchReader reader(batch.view());;) {
    WALRUS_ASSIGN(const auto record, reader.next());
    if (!record) return ranges;
    if (ranges.empty() || ranges.back().end != record->offset) ranges.push_back({record->offset, record->offset});
    ranges.back().end += 1;
  }
}

class Acquisition {
 public:
  Acquisition(WorkQueue& queue, const verbs::Acquire& call, std::int64_t now_ms, GroupResponse& response)
      : queue_(queue), call_(call), now_ms_(now_ms), response_(response) {}

  bool has_space_for(const SharedBytes& batch) const {
    return records_ == 0 ||
           (records_ < std::min(call_.max_records, max_delivery_) && bytes_ + batch.size() <= call_.max_bytes);
  }

  Status take_from(const SharedBytes& batch) {
    WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
    auto run = next_run_in(header);
    if (!run) return {};
    WALRUS_ASSIGN(const auto ranges, record_ranges(batch, header));
    const std::uint32_t records_before = records_;
    for (; run; run = next_run_in(header)) {
      const auto range = std::ranges::upper_bound(ranges, run->first, {}, &metadata::OffsetRange::end);
      const Offset first_record = range == ranges.end() ? header.end_offset() : range->begin;
      if (first_record > run->first) {
        queue_.pass_over(run->first, first_record);
        continue;
      }
      if (queue_.at_last_attempt(run->first)) {
        response_.last_attempt = true;
        if (call_.busy) break;
      }
      grant(queue_.next_run(now_ms_, records_left(), std::min(range->end, response_.end), records_).value_or(*run));
    }
    if (records_ == records_before) return {};
    bytes_ += batch.size();
    response_.batches.push_back(batch);
    return {};
  }

 private:
  std::uint32_t records_left() const {
    return (call_.whole_batches ? max_delivery_ : std::min(call_.max_records, max_delivery_)) - records_;
  }

  /// The next offset of the queue, if it is in the batch and follows those acquired so far.
  std::optional<WorkQueue::Run> next_run_in(const storage::BatchHeader& header) {
    if (records_left() == 0) return std::nullopt;
    const auto run = queue_.next_run(now_ms_, 1, std::min(header.end_offset(), response_.end), records_);
    return run && run->first >= std::max(header.base_offset, response_.next) ? run : std::nullopt;
  }

  void grant(WorkQueue::Run run) {
    std::vector<AcquiredRange>& acquired = response_.acquired;
    Offset offset = run.first;
    const std::int64_t until_ms = now_ms_ + queue_.settings().lease_ms;
    for (const std::uint32_t attempts : queue_.grant(run, until_ms, call_.holder, call_.busy)) {
      if (acquired.empty() || acquired.back().last + 1 != offset || acquired.back().attempts != attempts) {
        acquired.push_back({.first = offset, .last = offset, .attempts = attempts});
      }
      acquired.back().last = std::exchange(offset, offset + 1);
    }
    records_ += run.count;
    max_delivery_ = std::min(max_delivery_, run.max_delivery);
    response_.first = acquired.front().first;
    response_.next = offset;
  }

  WorkQueue& queue_;
  const verbs::Acquire& call_;
  const std::int64_t now_ms_;
  GroupResponse& response_;
  std::uint32_t records_ = 0;
  std::uint32_t max_delivery_ = limits::kMaxLeases;  // max records that the records acquired so far allow
  std::size_t bytes_ = 0;
};

}  // namespace

Status acquire_records(WorkQueue& queue, const storage::Batches& batches, const verbs::Acquire& call,
                       std::int64_t now_ms, GroupResponse& response) {
  Acquisition acquisition(queue, call, now_ms, response);
  for (const SharedBytes& batch : batches) {
    if (!acquisition.has_space_for(batch)) break;
    const Status taken = acquisition.take_from(batch);
    if (!taken && response.acquired.empty()) return taken;
    if (!taken) break;  // the next call meets the error
  }
  response.batches = batches_to_send(response);
  return {};
}

Status apply_acknowledgements(WorkQueue& queue, const verbs::Acknowledge& call, std::int64_t now_ms) {
  using enum Acknowledgement::Type;
  const Offset start = queue.offset();
  for (const Acknowledgement& one : call.acknowledgements) {
    if (queue.is_leased_to(call.holder.member, std::max(one.first, start), one.last + 1)) continue;
    return fail(ErrorCode::kConflict,
                fmt::format("the member does not have all records from {} to {} on lease", one.first, one.last));
  }
  const metadata::QueueSettings& settings = queue.settings();
  for (const Acknowledgement& one : call.acknowledgements) {
    if (one.type == kAccept || one.type == kGap) {
      queue.pass_over(one.first, one.last + 1);
      continue;
    }
    for (Offset record = std::max(one.first, start); record <= one.last; record += 1) {
      if (one.type == kRelease) queue.nack(record, 0, now_ms + settings.retry_delay_ms);
      if (one.type == kReject) queue.reject(record);
      if (one.type == kRenew) queue.extend(record, 0, now_ms + settings.lease_ms);
    }
  }
  return {};
}

}  // namespace walrus::cursors
