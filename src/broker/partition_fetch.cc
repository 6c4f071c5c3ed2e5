#include "broker/partition_fetch.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/leader_errors.h"
#include "broker/read_partition.h"
#include "storage/record_batch.h"

namespace walrus::broker {

Status PartitionFetch::check(const metadata::PartitionInfo& current) {
  if (id != PartitionId() && id != current.id) return fail(ErrorCode::kTopicNotFound);
  id = current.id;
  if (leader_epoch && *leader_epoch < current.first_intact_epoch()) {
    return fail(ErrorCode::kFenced, "the partition may have been truncated");
  }
  if (from >= current.start()) return {};  // a reader must not take a lost segment for a deleted one
  return fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic begins at {}", partition_start(current)));
}

void PartitionFetch::learn(const Watermarks& marks) {
  if (end) {
    end->raise_to(marks);
  } else {
    end = marks;
  }
}

PartitionFetch::Added PartitionFetch::add(Result<leader::TailRead>& read, const metadata::PartitionInfo& current,
                                          const metadata::SegmentInfo& segment, Isolation isolation,
                                          Result<Part>& part) {
  if (!read) {
    if (may_retry(Retry::kByClient, read.error().code)) {
      fail_retriably(read.error(), part);
    } else {
      fail_permanently(read.error(), part);
    }
    return {};
  }
  if (!segment.sealed()) learn(read->watermarks());
  if (read->batches.empty()) {
    if (from > read->end) {
      fail_permanently({ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", read->end)}, part);
    } else if (from < read->watermarks().readable_end(isolation)) {
      fail_retriably({ErrorCode::kUnavailable, "records are missing in an answer"}, part);
    }
    return {};
  }
  const auto last = storage::parse_batch_header(read->batches.back().view());
  if (!last || last->end_offset() <= from) {
    fail_permanently({ErrorCode::kCorrupt, fmt::format("no batch has the record at {}", from)}, part);
    return {};
  }
  from = last->end_offset();
  failures = 0;
  if (!part) part = Part{};
  part->end = std::max(part->end, read->end);
  part->last_stable = std::max(part->last_stable, read->last_stable);
  for (const AbortedRange& range : read->aborted) {
    part->aborted.push_back(range);
    // A client drops the producer's batches until it sees the marker, which may be compacted away before the next read.
    // A range whose marker was lost ends at the last offset of its segment.
    if (range.marker >= from || (segment.sealed() && range.marker + 1 == segment.end)) max_bytes = 0;
  }
  const std::size_t bytes = total_size(read->batches);
  const std::size_t largest_batch = std::ranges::max_element(read->batches, {}, &SharedBytes::size)->size();
  if (part->batches.empty()) {
    part->batches = std::move(read->batches);
  } else {
    std::ranges::move(read->batches, std::back_inserter(part->batches));
  }
  max_bytes -= std::min(max_bytes, bytes);
  part->epochs.resize(part->batches.size(), current.leader_epoch(segment));
  // A read can end before its limit: at kSegmentReadBytes, at the end of the cached chunks, or at a flush.
  const bool wants_more = from < read->watermarks().readable_end(isolation) && max_bytes >= largest_batch;
  return {.bytes = bytes, .has_more = wants_more || (segment.sealed() && from >= segment.end)};
}

void PartitionFetch::fail_permanently(const Error& error, Result<Part>& part) {
  failed = true;
  if (!part || part->batches.empty()) part = fail(error);
}

void PartitionFetch::fail_retriably(const Error& error, Result<Part>& part) {
  ++failures;
  if (!part || part->batches.empty()) part = fail(ErrorCode::kNotLeader, error.message());
}

/// Without the leader's high watermark, the best end that this node knows is the start of the open segment. A client
/// that reached it would think that it has caught up, so the batch that ends there is left for the next read.
std::size_t PartitionFetch::complete(Isolation isolation, Result<Part>& part) {
  if (!part) return 0;
  if (end) {
    part->end = std::max(part->end, end->high);
    part->last_stable = std::max(part->last_stable, end->last_stable);
    return 0;
  }
  std::size_t bytes = 0;
  if (!part->batches.empty() && from >= Watermarks{part->end, part->last_stable}.readable_end(isolation)) {
    bytes = part->batches.back().size();
    from = std::max(part->start, storage::parse_batch_header(part->batches.back().view())->base_offset);
    part->batches.pop_back();
    part->epochs.pop_back();
    max_bytes = part->aborted.empty() ? max_bytes + bytes : 0;  // the next read would repeat its aborted ranges
  }
  if (part->batches.empty()) fail_retriably({ErrorCode::kUnavailable, "its end is not known"}, part);
  return bytes;
}

std::optional<Watermarks> PartitionFetch::end_pass() {
  const std::optional<Watermarks> marks = std::exchange(end, std::nullopt);
  const bool was_assumed = std::exchange(at_end, false);
  result_index = kNoResult;
  end_requested = false;
  return marks && !was_assumed && marks->high == from && marks->last_stable == from ? marks : std::nullopt;
}

}  // namespace walrus::broker
