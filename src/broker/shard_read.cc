#include "broker/shard_read.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/read_partition.h"

namespace walrus::broker {

namespace {

constexpr std::size_t kMaxReadsInFlight = 16;
constexpr std::size_t kMaxEndRequests = 256;
constexpr std::size_t kPartitionsPerTurn = 256;  // after this many, the loop serves other clients

}  // namespace

ShardRead::ShardRead(PartitionTails& tails, std::vector<PartitionFetch> partitions,
                     const PartitionReader::Bounds& bounds, std::weak_ptr<const void> read, Report report)
    : tails_(tails),
      broker_(tails.life()),
      owner_(std::move(read)),
      bounds_(bounds),
      report_(std::move(report)),
      partitions_(std::move(partitions)) {}

void ShardRead::start() {
  for (std::uint32_t index = 0; index < partitions_.size(); ++index) to_poll_.push_back(index);
  results_.reserve(partitions_.size());
  run();
}

void ShardRead::on_tail_moved(std::uint32_t index) {
  to_poll_.push_back(index);
  if (state_ == State::kIdle) run_later();
}

std::size_t ShardRead::bytes_left() const {
  const std::size_t used = bytes_read_ + in_flight_.read_bytes;
  return bounds_.max_bytes > used ? bounds_.max_bytes - used : 0;
}

Result<PartitionReader::Part>& ShardRead::part_of(std::uint32_t index) {
  PartitionFetch& fetch = partitions_[index];
  if (fetch.result_index == PartitionFetch::kNoResult) {
    fetch.result_index = results_.size();
    results_.push_back({.index = index, .request_index = fetch.request_index, .part = PartitionReader::Part{}});
  }
  return results_[fetch.result_index].part;
}

// A pass.

void ShardRead::run() {
  if (state_ != State::kIdle || owner_.expired() || broker_.expired()) return;
  state_ = State::kRunning;  // a callback that runs synchronously must not enter this loop again
  for (std::size_t turn = 0; !to_poll_.empty(); ++turn) {
    if (in_flight_.reads > 0 && (in_flight_.reads == kMaxReadsInFlight || bytes_left() == 0)) break;
    if (in_flight_.end_requests == kMaxEndRequests) break;
    if (turn == kPartitionsPerTurn) return run_later();
    const std::uint32_t index = to_poll_.front();
    to_poll_.pop_front();
    poll(index);
  }
  state_ = State::kIdle;
  if (to_poll_.empty() && in_flight_.reads == 0 && in_flight_.end_requests == 0) end_pass();
}

void ShardRead::run_later() {
  state_ = State::kPosted;
  context().loop.post([self = shared_from_this()] {
    self->state_ = State::kIdle;
    self->run();
  });
}

void ShardRead::poll(std::uint32_t index) {
  PartitionFetch& fetch = partitions_[index];
  const metadata::ViewPtr view = context().metadata.view();
  metadata::PartitionPtr partition = view->find_partition(fetch.id);
  if (!partition) partition = view->find_partition(fetch.partition);
  if (!partition || created_at(partition->id) < created_at(fetch.id)) return refresh_metadata(index);
  Result<PartitionReader::Part>& part = part_of(index);
  if (const Status readable = fetch.check(*partition); !readable) return fetch.fail_permanently(readable.error(), part);
  if (const auto known = tails_.known_end(*partition, bounds_.isolation)) fetch.learn(*known);
  if (part) {
    part->start = partition_start(*partition);
    part->end = std::max(part->end, partition->last().base);
    if (!fetch.end) part->last_stable = std::max(part->last_stable, view->stable_base(*partition));
  }
  const bool has_caught_up = fetch.has_caught_up(bounds_.isolation);
  if (has_caught_up) fetch.failures = 0;
  if (const metadata::Contact& contact = context().metadata.contact();
      has_caught_up && !contact.knows_end(*partition)) {
    if (contact.is_detached()) return fetch.fail_permanently(metadata::detached_error(), part);
    return fetch.fail_retriably(metadata::detached_error(), part);
  }
  const bool reads = !has_caught_up && fetch.max_bytes > 0 && bytes_left() > 0;
  if (reads && fetch.from >= partition->last().base) {
    // A read at the leader tells the end, too. This node's replica is read up to that end, so it has to be known first.
    if (!fetch.end && own_replica(fetch, *partition) != nullptr && request_high_watermark(index, *partition, true)) {
      return;
    }
    return read(index, partition);
  }
  if (!fetch.end) request_high_watermark(index, *partition, false);
  if (reads && !poll_cold(index, *view, partition)) read(index, partition);
}

/// A partition that is not in the view may have been created a moment ago, through another node.
void ShardRead::refresh_metadata(std::uint32_t index) {
  if (metadata_refreshed_) return partitions_[index].fail_permanently({ErrorCode::kTopicNotFound, {}}, part_of(index));
  unknown_.push_back(index);
  if (unknown_.size() > 1) return;
  ++in_flight_.reads;
  context().metadata.barrier([self = shared_from_this()](const Status& caught_up) {
    --self->in_flight_.reads;
    self->metadata_refreshed_ = caught_up.has_value();
    for (const std::uint32_t unknown : std::exchange(self->unknown_, {})) {
      if (caught_up) {
        self->to_poll_.push_back(unknown);
      } else {
        self->partitions_[unknown].fail_retriably(caught_up.error(), self->part_of(unknown));
      }
    }
    self->run();
  });
}

bool ShardRead::request_high_watermark(std::uint32_t index, const metadata::PartitionInfo& partition, bool poll_again) {
  if (std::exchange(partitions_[index].end_requested, true)) return false;
  if (!context().metadata.view()->is_up(partition.last().leader)) return false;
  ++in_flight_.end_requests;
  context().leader.await_end(partition, bounds_.isolation, Offset(0), io::Duration(0),
                             [self = shared_from_this(), index, poll_again](const Result<Watermarks>& marks) {
                               --self->in_flight_.end_requests;
                               if (marks) self->partitions_[index].learn(*marks);
                               if (poll_again) self->to_poll_.push_front(index);
                               self->run();
                             });
  return true;
}

storage::Segment* ShardRead::own_replica(const PartitionFetch& fetch, const metadata::PartitionInfo& partition) const {
  if (!fetch.own_replica || fetch.from < partition.last().base) return nullptr;
  if (!context().view_lease.covers(*partition.topic)) return nullptr;
  storage::Segment* const replica = context().reader.open_replica(partition);
  return replica != nullptr && fetch.from < replica->end() ? replica : nullptr;
}

void ShardRead::read(std::uint32_t index, const metadata::PartitionPtr& partition) {
  const PartitionFetch& fetch = partitions_[index];
  if (bounds_.counted_in != nullptr && bounds_.max_wait > io::Duration(0) &&
      !bounds_.counted_in->has_room_without_budget()) {
    results_[fetch.result_index].is_declined = true;
    if (!fetch.end) request_high_watermark(index, *partition, false);
    return;
  }
  const std::size_t bytes = std::min(fetch.max_bytes, bytes_left());
  const std::size_t expected =
      std::max(bytes, bounds_.counted_in != nullptr ? bounds_.counted_in->oversized_bytes() : 0);
  ++in_flight_.reads;
  in_flight_.read_bytes += expected;
  auto done = [self = shared_from_this(), index, partition, from = fetch.from, expected,
               counted = io::FetchReads::Read(bounds_.counted_in)](Result<leader::TailRead> read) mutable {
    --self->in_flight_.reads;
    self->in_flight_.read_bytes -= expected;
    self->on_read(index, *partition, from, read);
    counted.end();
    self->run();
  };
  const bool is_below_end = fetch.end && fetch.from < fetch.end->readable_end(bounds_.isolation);
  if (storage::Segment* const replica = is_below_end ? own_replica(fetch, *partition) : nullptr) {
    replica->expect_readers();
    return read_own_replica(context(), partition, *replica, *fetch.end, fetch.from, bytes, bounds_.isolation,
                            std::move(done));
  }
  read_partition(context(), *partition, fetch.from, bytes, bounds_.isolation, std::move(done));
}

void ShardRead::on_read(std::uint32_t index, const metadata::PartitionInfo& partition, Offset from,
                        Result<leader::TailRead>& read) {
  const metadata::SegmentInfo& segment = *partition.segment_at(from);
  if (bounds_.counted_in != nullptr && read && !read->batches.empty()) {
    const std::size_t first_bytes = read->batches.front().size();
    bounds_.counted_in->note_batch(first_bytes);
    // All reads in flight may turn out to be oversized. Those that come too late are left to the next fetch.
    if (first_bytes > io::FetchReads::kOversized && bytes_read_ > 0 && bytes_read_ >= bounds_.max_bytes) {
      if (!segment.sealed()) partitions_[index].learn(read->watermarks());
      return;
    }
  }
  const PartitionFetch::Added added =
      partitions_[index].add(read, partition, segment, bounds_.isolation, part_of(index));
  bytes_read_ += added.bytes;
  if (added.has_more) to_poll_.push_front(index);
}

void ShardRead::end_pass() {
  if (results_.empty()) return;
  for (PartitionResult& result : results_) {
    bytes_read_ -= partitions_[result.index].complete(bounds_.isolation, result.part);
  }
  const bool may_wait = bounds_.max_wait > io::Duration(0) && bytes_read_ < bounds_.min_bytes;
  for (const PartitionResult& result : results_) {
    PartitionFetch& fetch = partitions_[result.index];
    const std::optional<Watermarks> at_end = fetch.end_pass();
    if (!may_wait || fetch.failed || fetch.max_bytes == 0 || fetch.downloading) continue;
    PartitionTails::Waiter waiter{.waiter = weak_from_this(), .index = result.index};
    // After one failure, wait for the next leader to report its high watermark. After more, retry on a timer.
    if (fetch.failures > 1 || fetch.id == PartitionId()) {
      tails_.retry(std::move(waiter));
    } else {
      tails_.wait(fetch.id, fetch.partition, bounds_.isolation, fetch.from, at_end, std::move(waiter));
    }
  }
  report_(std::exchange(results_, {}), std::exchange(first_, false));
}

// Records that only the bucket has.

bool ShardRead::poll_cold(std::uint32_t index, const metadata::View& view, const metadata::PartitionPtr& partition) {
  PartitionFetch& fetch = partitions_[index];
  if (!bounds_.skips_cold && bytes_read_ == 0) return false;
  const metadata::SegmentInfo& segment = *partition->segment_at(fetch.from);
  if (!context().reader.is_cold(segment)) return false;
  if (sealed::ColdSource* const bucket = context().reader.cold_source()) {
    fetch.downloading = bucket->must_wait(segment, fetch.from, [weak = weak_from_this(), index] {
      if (const auto self = weak.lock()) self->on_downloaded(index);
    });
    if (fetch.downloading) return true;
  }
  // From View::stable_base() on, each read asks the leader, so no read completes at once.
  if (!bounds_.skips_cold || fetch.from >= view.stable_base(*partition)) return false;
  read_cold(index, partition);
  return true;
}

void ShardRead::read_cold(std::uint32_t index, const metadata::PartitionPtr& partition) {
  PartitionFetch& fetch = partitions_[index];
  fetch.downloading = true;
  auto done = [weak = weak_from_this(), index, partition, from = fetch.from](Result<leader::TailRead> read) {
    const auto self = weak.lock();
    if (!self || self->broker_.expired()) return;
    PartitionFetch& waited = self->partitions_[index];
    const bool is_within_poll = self->state_ == State::kRunning && waited.from == from;
    if (read && !is_within_poll) return self->on_downloaded(index);  // the next read finds everything in the caches
    waited.downloading = false;
    if (is_within_poll) return self->on_read(index, *partition, from, read);
    waited.fail_retriably(read.error(), self->part_of(index));
    self->run();
  };
  read_partition(context(), *partition, fetch.from, std::min(fetch.max_bytes, bytes_left()), bounds_.isolation,
                 std::move(done));
}

void ShardRead::on_downloaded(std::uint32_t index) {
  if (bounds_.max_wait <= io::Duration(0)) return;
  partitions_[index].downloading = false;
  on_tail_moved(index);
}

}  // namespace walrus::broker
