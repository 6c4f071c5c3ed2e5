#include "broker/shard_read.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/limits.h"
#include "broker/read_partition.h"

namespace walrus::broker {

namespace {

constexpr std::size_t kMaxReadsInFlight = 16;
constexpr std::size_t kMaxEndRequests = 256;
constexpr std::size_t kPartitionsPerTurn = 256;  // after this many, the loop serves other clients

}  // namespace

ShardRead::ShardRead(PartitionTails& tails, std::vector<PartitionState> partitions,
                     const PartitionReader::Bounds& bounds, std::weak_ptr<const void> read, Report report)
    : tails_(tails),
      broker_(tails.life()),
      partitions_(std::move(partitions)),
      bounds_(bounds),
      owner_(std::move(read)),
      report_(std::move(report)) {}

void ShardRead::start() {
  for (std::uint32_t index = 0; index < partitions_.size(); ++index) to_poll_.push_back(index);
  results_.reserve(partitions_.size());
  polled_.reserve(partitions_.size());
  run();
}

void ShardRead::on_tail_moved(std::uint32_t index) {
  to_poll_.push_back(index);
  if (state_ == State::kIdle) run_later();
}

void ShardRead::run_later() {
  state_ = State::kPosted;
  tails_.context().loop.post([self = shared_from_this()] {
    self->state_ = State::kIdle;
    self->run();
  });
}

std::size_t ShardRead::bytes_left() const {
  const std::size_t used = bytes_read_ + bytes_reserved_;
  return bounds_.max_bytes > used ? bounds_.max_bytes - used : 0;
}

void ShardRead::run() {
  if (state_ != State::kIdle || owner_.expired() || broker_.expired()) return;
  state_ = State::kRunning;  // a callback that runs synchronously must not enter this loop again
  for (std::size_t turn = 0; !to_poll_.empty(); ++turn) {
    if (in_flight_ > 0 && (in_flight_ == kMaxReadsInFlight || bytes_left() == 0)) break;  // its callback calls run()
    if (end_requests_ == kMaxEndRequests) break;
    if (turn == kPartitionsPerTurn) return run_later();
    const std::uint32_t index = to_poll_.front();
    to_poll_.pop_front();
    poll(index);
  }
  state_ = State::kIdle;
  if (to_poll_.empty() && in_flight_ == 0 && end_requests_ == 0) end_pass();
}

void ShardRead::poll(std::uint32_t index) {
  PartitionState& entry = partitions_[index];
  const metadata::ViewPtr view = tails_.context().metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(entry.partition);
  if (!partition) return refresh_metadata(index);
  if (entry.id != PartitionId() && created_at(partition->id) < created_at(entry.id)) return refresh_metadata(index);
  if (entry.id != PartitionId() && partition->id != entry.id) {
    return fail_permanently(index, {ErrorCode::kTopicNotFound, {}});
  }
  entry.id = partition->id;
  if (entry.leader_epoch && *entry.leader_epoch < partition->first_intact_epoch()) {
    return fail_permanently(index, {ErrorCode::kFenced, "the partition may have been truncated"});
  }
  const Offset start = partition_start(*partition);
  if (entry.from < start) {
    return fail_permanently(index, {ErrorCode::kOffsetOutOfRange, fmt::format("the topic begins at {}", start)});
  }
  if (const auto known = tails_.known_end(*partition, bounds_.isolation)) entry.learn(*known);
  Result<PartitionReader::Part>& part = part_of(index);
  if (part) {
    part->start = start;
    part->end = std::max(part->end, partition->last().base);
    if (!entry.end) part->last_stable = std::max(part->last_stable, view->stable_base(*partition));
  }
  const bool at_end =
      entry.end && entry.end->readable_end(bounds_.isolation) <= entry.from && entry.from <= entry.end->high;
  if (at_end) entry.failures = 0;
  const bool reads = !at_end && entry.max_bytes > 0 && bytes_left() > 0;
  const bool reads_open = reads && entry.from >= partition->last().base;
  // This node's replica is read up to the leader's high watermark, which has to be known first.
  if (!entry.end && reads_open && own_replica(entry, *partition) != nullptr &&
      request_high_watermark(index, *partition, true)) {
    return;
  }
  if (!entry.end && !reads_open) request_high_watermark(index, *partition, false);
  if (!reads || (!reads_open && skip_cold(index, *partition))) return;
  const bool cold =
      !reads_open && bounds_.skips_cold && tails_.context().reader.is_cold(*partition->holding(entry.from));
  // From View::stable_base() on, each read asks the leader, so no read completes at once.
  if (cold && entry.from < view->stable_base(*partition)) return read_cold(index, partition);
  read(index, partition);
}

bool ShardRead::skip_cold(std::uint32_t index, const metadata::PartitionInfo& partition) {
  sealed::ColdSource* const cold = tails_.context().reader.cold_source();
  if (cold == nullptr || (!bounds_.skips_cold && bytes_read_ == 0)) return false;
  PartitionState& entry = partitions_[index];
  const metadata::SegmentInfo& segment = *partition.holding(entry.from);
  if (!tails_.context().reader.is_cold(segment)) return false;
  entry.downloading = cold->must_wait(segment, entry.from, [weak = weak_from_this(), index] {
    if (const auto self = weak.lock()) self->on_downloaded(index);
  });
  return entry.downloading;
}

void ShardRead::read_cold(std::uint32_t index, const metadata::PartitionPtr& partition) {
  PartitionState& entry = partitions_[index];
  const auto other_is_done = std::make_shared<bool>(false);
  auto done = [weak = weak_from_this(), index, partition, from = entry.from,
               other_is_done](Result<leader::TailRead> read) {
    const auto self = weak.lock();
    if (!self || self->broker_.expired()) return;
    if (!std::exchange(*other_is_done, true)) {
      return self->on_read(index, *partition, *partition->holding(from), std::move(read));
    }
    if (read) return self->on_downloaded(index);  // the next read finds everything in the caches
    self->partitions_[index].downloading = false;
    self->fail_retriably(index, read.error());
    self->run();
  };
  read_partition(tails_.context(), *partition, entry.from, std::min(entry.max_bytes, bytes_left()), bounds_.isolation,
                 std::move(done));
  entry.downloading = !std::exchange(*other_is_done, true);
}

void ShardRead::on_downloaded(std::uint32_t index) {
  if (bounds_.max_wait <= io::Duration(0)) return;
  partitions_[index].downloading = false;
  on_tail_moved(index);
}

storage::Segment* ShardRead::own_replica(const PartitionState& entry, const metadata::PartitionInfo& partition) const {
  if (!entry.own_replica || entry.from < partition.last().base) return nullptr;
  if (!tails_.context().view_lease.covers(*partition.topic)) return nullptr;
  storage::Segment* const replica = tails_.context().reader.open_replica(partition);
  return replica != nullptr && entry.from < replica->end() ? replica : nullptr;
}

bool ShardRead::request_high_watermark(std::uint32_t index, const metadata::PartitionInfo& partition, bool poll_again) {
  if (std::exchange(partitions_[index].end_requested, true)) return false;
  if (!tails_.context().metadata.view()->is_up(partition.last().leader)) return false;
  ++end_requests_;
  tails_.context().leader.await_end(partition, bounds_.isolation, Offset(0), io::Duration(0),
                                    [self = shared_from_this(), index, poll_again](const Result<Watermarks>& marks) {
                                      --self->end_requests_;
                                      if (marks) self->partitions_[index].learn(*marks);
                                      if (poll_again) self->to_poll_.push_front(index);
                                      self->run();
                                    });
  return true;
}

/// A partition that is not in the view may have been created a moment ago, through another node.
void ShardRead::refresh_metadata(std::uint32_t index) {
  if (metadata_refreshed_) return fail_permanently(index, {ErrorCode::kTopicNotFound, {}});
  unknown_.push_back(index);
  if (unknown_.size() > 1) return;
  ++in_flight_;
  tails_.context().metadata.barrier([self = shared_from_this()](const Status& caught_up) {
    --self->in_flight_;
    self->metadata_refreshed_ = caught_up.has_value();
    for (const std::uint32_t unknown : std::exchange(self->unknown_, {})) {
      if (caught_up) {
        self->to_poll_.push_back(unknown);
      } else {
        self->fail_retriably(unknown, caught_up.error());
      }
    }
    self->run();
  });
}

void ShardRead::read(std::uint32_t index, const metadata::PartitionPtr& partition) {
  const PartitionState& entry = partitions_[index];
  const std::size_t bytes = std::min(entry.max_bytes, bytes_left());
  bytes_reserved_ += bytes;
  ++in_flight_;
  auto done = [self = shared_from_this(), index, partition, from = entry.from, bytes](Result<leader::TailRead> read) {
    self->bytes_reserved_ -= bytes;
    --self->in_flight_;
    self->on_read(index, *partition, *partition->holding(from), std::move(read));
    self->run();
  };
  const Offset end = entry.end ? entry.end->readable_end(bounds_.isolation) : Offset(0);
  storage::Segment* const replica = entry.from < end ? own_replica(entry, *partition) : nullptr;
  if (replica == nullptr) {
    return read_partition(tails_.context(), *partition, entry.from, bytes, bounds_.isolation, std::move(done));
  }
  auto on_batches = [self = shared_from_this(), partition, from = entry.from, marks = *entry.end, bytes,
                     done = leader::TailReadDone(std::move(done))](Result<storage::Batches> batches) mutable {
    const QueueContext& context = self->tails_.context();
    const Isolation isolation = self->bounds_.isolation;
    if (!batches) return read_partition(context, *partition, from, bytes, isolation, std::move(done));
    if (isolation == Isolation::kReadCommitted) done = adding_aborted(context.reader, partition->id, std::move(done));
    done(leader::TailRead::of(std::move(*batches), marks));
  };
  replica->read(entry.from, std::min(end, replica->end()), bytes, std::move(on_batches));
}

void ShardRead::on_read(std::uint32_t index, const metadata::PartitionInfo& partition,
                        const metadata::SegmentInfo& segment, Result<leader::TailRead> read) {
  if (!read && may_retry(Retry::kByClient, read.error().code)) return fail_retriably(index, read.error());
  if (!read) return fail_permanently(index, read.error());
  PartitionState& entry = partitions_[index];
  if (!segment.sealed()) entry.learn(read->watermarks());
  if (read->batches.empty()) {
    if (entry.from > read->end) {
      return fail_permanently(index, {ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", read->end)});
    }
    if (entry.from < read->watermarks().readable_end(bounds_.isolation)) {
      fail_retriably(index, {ErrorCode::kUnavailable, "records are missing in an answer"});
    }
    return;
  }
  const auto last = storage::parse_batch_header(read->batches.back().view());
  if (!last || last->end_offset() <= entry.from) {
    return fail_permanently(index, {ErrorCode::kCorrupt, fmt::format("no batch has the record at {}", entry.from)});
  }
  entry.from = last->end_offset();
  entry.failures = 0;
  Result<PartitionReader::Part>& part = part_of(index);
  if (!part) part = PartitionReader::Part{};
  part->end = std::max(part->end, read->end);
  part->last_stable = std::max(part->last_stable, read->last_stable);
  for (const AbortedRange& range : read->aborted) {
    part->aborted.push_back(range);
    // A client drops the producer's batches until it sees the marker, which may be compacted away before the next read.
    // A range whose marker was lost ends at the last offset of its segment.
    if (range.marker >= entry.from || (segment.sealed() && range.marker + 1 == segment.end)) entry.max_bytes = 0;
  }
  const std::size_t read_before = bytes_read_;
  for (SharedBytes& batch : read->batches) {
    bytes_read_ += batch.size();
    entry.max_bytes -= std::min(entry.max_bytes, batch.size());
    part->batches.push_back(std::move(batch));
  }
  part->epochs.resize(part->batches.size(), partition.leader_epoch(segment));
  // One read stays within a segment, and within kSegmentReadBytes. The client may have asked for more.
  const bool wants_more = std::min(bytes_read_ - read_before, entry.max_bytes) >= limits::kSegmentReadBytes / 2;
  if (wants_more || (segment.sealed() && entry.from >= segment.end)) to_poll_.push_front(index);
}

Result<PartitionReader::Part>& ShardRead::part_of(std::uint32_t index) {
  PartitionState& entry = partitions_[index];
  if (entry.result_index == kNone) {
    entry.result_index = results_.size();
    results_.push_back({.request_index = entry.request_index, .part = PartitionReader::Part{}});
    polled_.push_back(index);
  }
  return results_[entry.result_index].part;
}

void ShardRead::fail_permanently(std::uint32_t index, const Error& error) {
  partitions_[index].failed = true;
  Result<PartitionReader::Part>& part = part_of(index);
  if (!part || part->batches.empty()) part = fail(error);
}

void ShardRead::fail_retriably(std::uint32_t index, const Error& error) {
  ++partitions_[index].failures;
  Result<PartitionReader::Part>& part = part_of(index);
  if (!part || part->batches.empty()) part = fail(ErrorCode::kNotLeader, error.message());
}

/// Without the leader's high watermark, the best end that this node knows is the start of the open segment. A client
/// that reached it would think that it has caught up, so the batch that ends there is held back.
void ShardRead::set_result_end(std::uint32_t index) {
  PartitionState& entry = partitions_[index];
  Result<PartitionReader::Part>& part = part_of(index);
  if (!part) return;
  if (entry.end) {
    part->end = std::max(part->end, entry.end->high);
    part->last_stable = std::max(part->last_stable, entry.end->last_stable);
    return;
  }
  if (!part->batches.empty() &&
      entry.from >= Watermarks{part->end, part->last_stable}.readable_end(bounds_.isolation)) {
    const SharedBytes& last = part->batches.back();
    bytes_read_ -= last.size();
    entry.max_bytes += last.size();
    entry.from = std::max(part->start, storage::parse_batch_header(last.view())->base_offset);
    part->batches.pop_back();
    part->epochs.pop_back();
    if (!part->aborted.empty()) entry.max_bytes = 0;  // the next read would repeat its ranges
  }
  if (part->batches.empty()) fail_retriably(index, {ErrorCode::kUnavailable, "its end is not known"});
}

void ShardRead::end_pass() {
  if (polled_.empty()) return;
  for (const std::uint32_t index : polled_) set_result_end(index);
  const bool may_wait = bounds_.max_wait > io::Duration(0) && bytes_read_ < bounds_.min_bytes;
  for (const std::uint32_t index : std::exchange(polled_, {})) {
    PartitionState& entry = partitions_[index];
    std::optional<Watermarks> at_end = std::exchange(entry.end, std::nullopt);
    const bool assumed = std::exchange(entry.at_end, false);
    if (at_end && (assumed || at_end->high != entry.from || at_end->last_stable != entry.from)) at_end.reset();
    entry.result_index = kNone;
    entry.end_requested = false;
    if (!may_wait || entry.failed || entry.max_bytes == 0 || entry.downloading) continue;
    // After one failure, wait for the next leader to report its high watermark. After more, retry on a timer.
    if (entry.failures > 1 || entry.id == PartitionId()) {
      tails_.retry({.read = weak_from_this(), .index = index});
    } else {
      tails_.wait(entry.id, entry.partition, bounds_.isolation, entry.from, at_end,
                  {.read = weak_from_this(), .index = index});
    }
  }
  report_(std::exchange(results_, {}), std::exchange(first_, false));
}

}  // namespace walrus::broker
