#include "leader/partition_leader.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "leader/append_time.h"
#include "leader/resume_segment.h"
#include "leader/writer_check.h"
#include "metadata/state/partitions/known_end.h"
#include "peer.pb.h"
#include "storage/record_batch.h"

namespace walrus::leader {

Result<std::shared_ptr<PartitionLeader>> PartitionLeader::open(const LeaderContext& context,
                                                               const metadata::PartitionInfo& partition,
                                                               bool from_before) {
  const metadata::SegmentInfo& last = partition.last();
  WALRUS_ASSERT(last.leader == context.options.self && last.state == metadata::SegmentState::kOpen);
  // `partition` may be from an earlier view. The leader gets all changes after the current one.
  const metadata::PartitionPtr now = context.metadata.view()->find_partition(partition.id);
  if (!now || now->last().epoch != last.epoch || now->last().state != last.state) return fail(ErrorCode::kNotLeader);
  WALRUS_ASSIGN(const ResumedSegment resumed, resume_segment(context, partition, from_before));
  if (resumed.read_only) {
    std::shared_ptr<PartitionLeader> leader(new PartitionLeader(context, partition, *resumed.segment));
    leader->report_missing_records();
    return leader;
  }
  if (last.transferred()) context.stop_following({partition.id, last.id});
  std::shared_ptr<PartitionLeader> leader(new PartitionLeader(context, partition, *resumed.segment));
  leader->follow(*now);
  leader->followers_full_ = !leader->placement_.check_follower_space();
  leader->leader_.watch([raw = leader.get()] { raw->on_progress(); });
  leader->leader_.watch_lagging([raw = leader.get()] { raw->roll_without_slow_replicas(); });
  leader->on_progress();  // its promise may have failed already
  leader->transactions_.follow();
  return leader;
}

PartitionLeader::PartitionLeader(const LeaderContext& context, const metadata::PartitionInfo& partition,
                                 storage::Segment& segment)
    : context_(context),
      partition_(partition.id),
      name_(partition.name),
      segment_id_(partition.last().id),
      policy_(*partition.topic, context.options.segment_entries, RollPolicy::jitter_seed(partition)),
      filled_since_(context.loop.now() - age_of(segment, context.loop)),
      segment_(segment),
      leader_(context.loop, context.transport, segment,
              {.epoch = partition.last().epoch,
               .nodes = partition.last().replicas,
               .self = context.options.self,
               .version = context.metadata.view()->version(),
               .commit_times = &context.options.counters->replications,
               .identical = partition.last().transferred(),
               .bundler = context.bundler,
               .windows = context.follower_windows.get(),
               .store = &context.store}),
      producers_(context.producers, segment.key()),
      transactions_(context.loop, context.metadata, producers_, context.transactions,
                    {.partition = partition.id,
                     .epoch = partition.last().epoch,
                     .append = [this](std::string marker) { return append_marker(std::move(marker)); },
                     .high_watermark = [this] { return high_watermark(); },
                     .last_stable_moved = [this] { reads_.wake(); }}),
      reads_(*this, context_, partition, leader_, segment, transactions_) {}

void PartitionLeader::report_missing_records() {
  const Offset end = segment_.durable_end();
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(partition_);
  const Offset known = partition ? metadata::known_end(*view, *partition) : end;
  missing_records_ = {
      ErrorCode::kCorrupt,
      fmt::format("the only copy of the topic's newest records ends at offset {}, and more may be lost: "
                  "RECOVER {} lose-data goes on from there",
                  end, name_)};
  const std::string missing =
      known > end ? fmt::format("and {} to {} are missing", end, known.value() - 1) : "where damage begins";
  log::error("topic {} segment {}: the only copy ends at offset {}, {}. It can be read up to there, but not extended",
             name_, segment_id_, end, missing);
  log::error("topic {}: put an intact segment file back, or give up the rest with RECOVER {} lose-data", name_, name_);
}

Status PartitionLeader::append(std::string& batch, const AppendConditions& conditions,
                               replication::SegmentLeader::AppendDone& done) {
  if (conditions.transaction) {
    transactions_.follow();  // the marker of the producer's last transaction comes first
    policy_.note_transaction();
  }
  if (state_ != State::kLeading) return fail(ErrorCode::kNotLeader);
  if (missing_records_) return fail(*missing_records_);
  WALRUS_TRY(check_writer(*topic_, conditions.mirrored, batch));
  if (conditions.mirrored) policy_.note_copy(batch, conditions.records, segment_.times(), context_.loop.wall_ms());
  if (conditions.conditional()) {
    WALRUS_ASSIGN(const bool handled, conditional_.refuse_or_deduplicate(conditions, done));
    if (handled) return {};
  }
  if (followers_full_) WALRUS_TRY(admit_on_full_followers(batch));
  const io::TimePoint now = context_.loop.turn_time();
  if (rolls_at(policy_.before_append(fill(now), conditions.records, batch.size()))) {
    start_roll();
    return fail(ErrorCode::kNotLeader);
  }
  if (topic_->options.log_append_time) WALRUS_TRY(stamp_append_time(context_, segment_, producers_, conditions, batch));
  const Offset first = leader_.end();
  if (conditions.outcome_wait > io::Duration(0)) done = awaiting_outcome(conditions, std::move(done));
  if (const Status appended = leader_.append(batch, conditions.records, done); !appended) {
    if (!replicated() && !segment_.status()) return segment_.status();  // the roll of the failed segment is delayed
    const bool of_disk = appended.error().code == ErrorCode::kDiskFull || appended.error().code == ErrorCode::kIo;
    return of_disk ? leave_full_disks(appended.error(), true) : appended;
  }
  idle_from_ = now + kIdleAfter;
  if (first == leader_.base()) filled_since_ = now;
  if (conditions.producer) producers_.update_count();
  if (conditions.transaction) transactions_.note(first);
  if (rolls_at(policy_.by_records(entries() + 1))) start_roll();
  return {};
}

Result<Offset> PartitionLeader::append_marker(std::string marker) {
  const Offset offset = leader_.end();
  replication::SegmentLeader::AppendDone unwatched = [](const Result<Offset>&) {};
  WALRUS_TRY(append(marker, {.records = 1}, unwatched));
  return offset;
}

Result<peer::ProducersReply> PartitionLeader::describe_producers() {
  if (sealing_or_retired()) return fail(ErrorCode::kNotLeader);
  WALRUS_ASSIGN(const producers::ProducerTable* table, producers_.load());
  peer::ProducersReply described;
  table->write(described, context_.loop.now());
  return described;
}

replication::SegmentLeader::AppendDone PartitionLeader::awaiting_outcome(const AppendConditions& conditions,
                                                                         replication::SegmentLeader::AppendDone done) {
  const AppendOutcomes::Append append{.partition = partition_,
                                      .segment = segment_id_,
                                      .first = leader_.end(),
                                      .end = leader_.end() + conditions.records,
                                      .min_replicas = std::min<std::size_t>(min_insync_, leader_.replicas()),
                                      .deadline = context_.loop.turn_time() + conditions.outcome_wait};
  return [outcomes = context_.outcomes, weak = weak_from_this(), append,
          done = std::move(done)](Result<Offset> first) mutable {
    if (first || first.error().code != ErrorCode::kOutcomeUnknown) return done(std::move(first));
    auto high_watermark = [weak]() -> std::optional<Offset> {
      const auto self = weak.lock();
      return self && !self->leader_.ended() ? std::optional(self->high_watermark()) : std::nullopt;
    };
    outcomes->await(append, std::move(high_watermark), std::move(first.error()), std::move(done));
  };
}

void PartitionLeader::follow(const metadata::PartitionInfo& partition) {
  if (topic_ != partition.topic) {
    if (topic_ && !topic_->mirror.empty()) reads_.groups().drop_mirrored();
    topic_ = partition.topic;
    policy_.follow(*topic_);
    min_insync_ = topic_->effective.min_insync_replicas;
    leader_.require_replicas(min_insync_);
  }
  policy_.follow_budget(*context_.metadata.view(), partition_);
  segment_.set_sync(partition.topic->options.fsync.value_or(context_.options.fsync));
}

}  // namespace walrus::leader
