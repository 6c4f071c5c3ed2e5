#include "mirror/partition_copy.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::mirror {
namespace {

/// A failure is reported only once it has lasted this long, because leaders change at the source all the time.
constexpr auto kQuietFailureTime = std::chrono::seconds(3);
/// How many of the source's epochs are kept before the committed end, since a weak fsync policy can lose records.
constexpr int kKeptEpochs = 3;
/// A source throttles only some responses. A partition counts as throttled for this long after each of them.
constexpr auto kThrottledTime = std::chrono::seconds(30);

}  // namespace

PartitionCopy::PartitionCopy(io::Loop& loop, const metadata::PartitionInfo& partition,
                             const metadata::MirrorProgress& stored)
    : id(partition.id),
      name(partition.topic->name, static_cast<std::int32_t>(partition.index)),
      source_id(metadata::uuid_from_bytes(stored.source_topic_id())),
      loop_(loop),
      writer_(loop.random() | 1),
      progress_(stored),
      segment_epoch_(partition.last().epoch),
      tombstone_life_ms_(partition.topic->effective.delete_retention_ms) {}

// This cluster.

void PartitionCopy::follow(const metadata::PartitionInfo& partition, const metadata::MirrorProgress& stored) {
  if (std::exchange(segment_epoch_, partition.last().epoch) != partition.last().epoch) forget_end();
  tombstone_life_ms_ = partition.topic->effective.delete_retention_ms;
  progress_.set_tombstone_life_ms(std::min(progress_.tombstone_life_ms(), tombstone_life_ms_));
  if (stored.writer() == writer_ || stored.revision() == progress_.revision()) return;
  progress_ = stored;
  doubted_since_.reset();
  compared_ = false;
  forget_end();
}

void PartitionCopy::retire() {
  progress_.set_stopped(true);
  forget_end();
}

void PartitionCopy::forget_end() {
  ++generation_;
  next_.reset();
  checked_ = false;
}

bool PartitionCopy::begin_finding_end() { return !next_ && std::exchange(finding_end_, generation_) != generation_; }

void PartitionCopy::on_end(const Result<Offset>& end) {
  if (!end) return on_append_failed(end.error());
  code_probe<"a mirror continues past its last report">(end->value() > progress_.end());
  next_ = *end;
  progress_.set_end(end->value());
}

void PartitionCopy::on_committed(Offset end) {
  if (end.value() > progress_.end()) {
    progress_.set_end(end.value());
    failing_since_.reset();
    tried_ = true;
  }
  for (; !samples_.empty() && samples_.front().end.value() <= progress_.end(); samples_.erase(samples_.begin())) {
    progress_.set_complete_ms(samples_.front().time_ms);
    if (progress_.tombstones_ms() != 0) note_tombstones(samples_.front().time_ms);
    progress_.set_caught_up(true);
    if (samples_.size() == 1) progress_.clear_may_skip();
  }
}

void PartitionCopy::on_append_failed(const Error& error) {
  forget_end();
  if (!failing_since_) failing_since_ = loop_.now();
  const bool rolls = error.code == ErrorCode::kNotLeader && loop_.now() < *failing_since_ + kQuietFailureTime;
  if (!rolls) retry("it cannot be written here: " + error.message());
}

// The source.

void PartitionCopy::on_described(const SourceTopic* topic) {
  if (topic == nullptr || topic->error == kafka::KafkaError::kUnknownTopicOrPartition) {
    return retry_or_stop("the source no longer has the topic, or its ACLs hide it from the mirror's user");
  }
  if (topic->error != kafka::KafkaError::kNone) return retry("the source answers " + name_of(topic->error));
  if (!source_id.is_nil() && topic->id != source_id) {
    return retry_or_stop("the topic was deleted and created again at the source");
  }
  if (name.second >= std::ssize(topic->partitions)) return retry_or_stop("the source's topic has fewer partitions");
  const auto& described = topic->partitions[static_cast<std::size_t>(name.second)];
  if (described.leader < 0) return retry("it has no leader at the source");
  if (described.leader == leader_ && described.leader_epoch == leader_epoch_) return;
  leader_ = described.leader;
  leader_epoch_ = described.leader_epoch;
  ++generation_;
  checked_ = false;
}

std::optional<PartitionCopy::EpochEnd> PartitionCopy::unchecked_epoch() const {
  if (checked_) return std::nullopt;
  Offset end = *next_;
  for (auto entry = progress_.epochs().rbegin(); entry != progress_.epochs().rend(); ++entry) {
    if (entry->epoch() >= 0 && Offset(entry->start()) < end) return EpochEnd{entry->epoch(), end};
    end = std::min(end, Offset(entry->start()));
  }
  return std::nullopt;
}

void PartitionCopy::on_epoch_end(const kafka::OffsetForLeaderEpochResponse::Partition& response) {
  const EpochEnd needed = *unchecked_epoch();
  if (response.error != kafka::KafkaError::kNone) return retry("the source answers " + name_of(response.error));
  if (response.epoch < 0 || response.end < 0) {
    return retry_or_stop(fmt::format("the source was truncated: it lacks leader epoch {} of the copy", needed.epoch),
                         true);
  }
  checked_ = response.epoch == needed.epoch && std::cmp_greater_equal(response.end, needed.end.value());
  if (checked_) return;
  stop(fmt::format("the source was truncated: its leader epoch {} ends at offset {}, and epoch {} ends at {} here",
                   response.epoch, response.end, needed.epoch, needed.end),
       true);
}

void PartitionCopy::follow_connection(std::uint64_t connection) {
  if (std::exchange(connection_, connection) == connection) return;
  compared_ = false;
  // A fault that was not seen lately, because the source was away, does not count as lasting. A new connection alone
  // resets nothing, since a source may reconnect all the time.
  if (loop_.now() > fault_seen_at_ + kDoubtTime / 2) doubted_since_ = nothing_sent_since_ = std::nullopt;
}

void PartitionCopy::on_compared(const Status& outcome) {
  compared_ = outcome.has_value();
  if (compared_) return;
  if (outcome.error().code == ErrorCode::kConflict) return retry_or_stop(outcome.error().detail, true);
  retry(reason_of(outcome.error()));
}

bool PartitionCopy::on_nothing_sent() {
  fault_seen_at_ = loop_.now();
  if (!nothing_sent_since_) nothing_sent_since_ = loop_.now();
  return loop_.now() >= *nothing_sent_since_ + kDoubtTime;
}

void PartitionCopy::note_throttle(bool throttled) {
  if (throttled) throttled_at_ = loop_.turn_time();
  tried_ |= throttled;
  progress_.set_throttled(throttled_at_ && loop_.turn_time() < *throttled_at_ + kThrottledTime);
}

void PartitionCopy::note_tombstones(std::int64_t time_ms) {
  progress_.set_tombstones_ms(time_ms);
  progress_.set_tombstone_life_ms(tombstone_life_ms_);
}

/// A delete.retention.ms that was raised meanwhile brings no tombstone back, so the lowest one counts.
bool PartitionCopy::may_have_missed_tombstones() const {
  const std::uint64_t recorded = progress_.tombstone_life_ms();
  const std::uint64_t life_ms = recorded == 0 ? tombstone_life_ms_ : std::min(recorded, tombstone_life_ms_);
  return progress_.tombstones_ms() != 0 && std::cmp_greater(loop_.wall_ms() - progress_.tombstones_ms(), life_ms);
}

bool PartitionCopy::admit(const BatchConverter& converter, const std::vector<ConvertedBatch>& batches,
                          const metadata::TopicInfo& topic, std::int64_t asked_ms) {
  if (batches.empty()) {
    if (converter.error()) retry_or_stop(*converter.error());
    return !converter.error();
  }
  nothing_sent_since_.reset();
  const bool may_miss_tombstones = topic.options.compacted && converter.found_removed() && may_have_missed_tombstones();
  if (may_miss_tombstones && progress_.may_skip()) {
    progress_.set_may_keep_deleted_keys(true);
  } else if (may_miss_tombstones) {
    progress_.set_needs_skip(true);
    stop(
        fmt::format("the copy is behind by more than delete.retention.ms, so compaction at the source may have removed "
                    "tombstones after offset {}, whose keys would stay here",
                    *next_),
        false);
    return false;
  }
  if (progress_.tombstones_ms() == 0) note_tombstones(asked_ms);
  if (!progress_.caught_up() && converter.latest_ms() > 0) {
    progress_.set_complete_ms(std::min(converter.latest_ms(), progress_.tombstones_ms()));
  }
  note_epochs(batches);
  checked_ = true;  // before the first batches there was no epoch to check
  return true;
}

void PartitionCopy::note_epochs(const std::vector<ConvertedBatch>& batches) {
  auto& epochs = *progress_.mutable_epochs();
  while (!epochs.empty() && Offset(epochs.rbegin()->start()) >= *next_) epochs.RemoveLast();
  for (const ConvertedBatch& batch : batches) {
    if (!epochs.empty() && epochs.rbegin()->epoch() == batch.source_epoch) continue;
    while (epochs.size() > kKeptEpochs && epochs[kKeptEpochs].start() < progress_.end()) epochs.erase(epochs.begin());
    metadata::MirrorProgress::SourceEpoch& entry = *epochs.Add();
    entry.set_epoch(batch.source_epoch);
    entry.set_start(batch.base.value());
  }
}

void PartitionCopy::on_fetched(Offset source_start, Offset source_end, std::int64_t asked_ms) {
  tried_ = true;
  progress_.clear_problem();
  progress_.set_source_start(source_start.value());
  progress_.set_source_end(source_end.value());
  failing_since_ = doubted_since_ = std::nullopt;
  retry_delay_.reset();
  if (samples_.size() > 1) samples_.pop_back();
  samples_.push_back({asked_ms, source_end});
  on_committed(Offset(progress_.end()));
}

/// A first copy begins with the records that retention deletes next, so it may well lose the race for some.
std::vector<ConvertedBatch> PartitionCopy::on_out_of_range(Offset source_start, Offset source_end, bool keeps_deleted) {
  const bool is_first_copy = !progress_.caught_up();
  progress_.set_source_end(source_end.value());
  if (*next_ > source_end) {
    stop(fmt::format("the source was truncated: it ends at offset {}, and the copy at {}", source_end, *next_), true);
  } else if (*next_ >= source_start) {
    retry_or_stop(
        fmt::format("the source does not serve offset {}, though it has {} to {}", *next_, source_start, source_end));
  } else if (!(progress_.may_skip() || is_first_copy) || source_start - *next_ > limits::kMaxSourceGap) {
    stop(fmt::format("the source has deleted offsets {} to {} before they were copied", *next_,
                     source_start.value() - 1),
         false);
  } else {
    std::vector<ConvertedBatch> gap =
        gap_batches(*next_, source_start, -1, /*is_skipped=*/keeps_deleted || !is_first_copy);
    note_epochs(gap);
    samples_.clear();
    return gap;
  }
  return {};
}

void PartitionCopy::count_skipped(Offset first, Offset end) {
  progress_.set_skipped(progress_.skipped() + (end - first));
  log::warn("topic {} partition {}: the mirror skips offsets {} to {}", name.first, name.second, first,
            end.value() - 1);
}

void PartitionCopy::retry(std::string_view problem) {
  if (progress_.stopped()) return;
  ++generation_;
  leader_ = -1;
  retry_at_ = loop_.now() + retry_delay_.next();
  if (!failing_since_) failing_since_ = loop_.now();
  if (loop_.now() < *failing_since_ + kQuietFailureTime) return;
  tried_ = true;
  progress_.set_problem(sanitized(problem));
}

void PartitionCopy::retry_or_stop(std::string_view problem, bool diverged) {
  if (progress_.stopped()) return;
  fault_seen_at_ = loop_.now();
  if (!doubted_since_) doubted_since_ = loop_.now();
  if (loop_.now() < *doubted_since_ + kDoubtTime) return retry(problem);
  stop(problem, diverged);
}

void PartitionCopy::stop(std::string_view reason, bool diverged) {
  ++generation_;
  leader_ = -1;
  tried_ = true;
  progress_.set_problem(sanitized(reason));
  progress_.set_stopped(true);
  progress_.set_diverged(diverged);
  log::error("topic {} partition {}: the mirror has stopped: {}", name.first, name.second, progress_.problem());
}

// Reports.

bool PartitionCopy::is_recorded(const metadata::MirrorProgress& stored) const {
  return std::ranges::equal(progress_.epochs(), stored.epochs(), [](const auto& one, const auto& other) {
    return one.epoch() == other.epoch() && one.start() == other.start();
  });
}

bool PartitionCopy::needs_report(const metadata::MirrorInfo& mirror, const metadata::MirrorProgress& stored) const {
  if (!is_recorded(stored) || progress_.stopped() != stored.stopped()) return true;
  if (progress_.caught_up() && !stored.caught_up()) return true;
  const bool moved = progress_.throttled() != stored.throttled() || progress_.end() != stored.end() ||
                     progress_.source_end() != stored.source_end() ||
                     progress_.source_start() != stored.source_start() || progress_.problem() != stored.problem();
  if (!tried_ || (!moved && progress_.complete_ms() == stored.complete_ms())) return false;
  return !reported_at_ ||
         loop_.turn_time() >= *reported_at_ + (moved ? mirror.report_interval() : mirror.idle_report_interval());
}

metadata::MirrorProgress PartitionCopy::report(const metadata::MirrorProgress& stored, std::uint32_t level) {
  reported_at_ = loop_.turn_time();
  metadata::MirrorProgress next = progress_;
  next.set_revision(stored.revision() + 1);
  next.set_writer(writer_);
  next.set_reported_ms(loop_.wall_ms());
  if (metadata::level_has(level, metadata::Feature::kPromotions)) return next;
  next.clear_needs_skip();
  next.clear_may_keep_deleted_keys();
  next.clear_tombstone_life_ms();
  next.clear_throttled();
  return next;
}

}  // namespace walrus::mirror
