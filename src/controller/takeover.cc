#include "controller/takeover.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <memory>
#include <utility>

#include "base/log.h"
#include "controller/takeover_rules.h"
#include "metadata/state/sealing.h"

namespace walrus::controller {

namespace {

using replication::RecoveredEnd;
using replication::SegmentRecovery;

bool is_recoverer(const metadata::TopicInfo& topic, NodeId self) {
  return topic.last().state == metadata::SegmentState::kSealing && topic.last().recoverer == self;
}

/// One attempt to find the end of a segment, which ends with this object.
struct RecoveryAttempt {
  std::shared_ptr<SegmentRecovery> recovery;
  ~RecoveryAttempt() {
    if (recovery) recovery->stop();
  }
};

/// Says it after 1, 2, 4, 8 … attempts.
void warn_of_failure(const metadata::TopicInfo& topic, std::uint64_t attempts, const Error& error) {
  if (!std::has_single_bit(attempts)) return;
  log::warn("topic {} segment {}: its end is not found yet, attempt {}: {}", topic.name, topic.last().id, attempts,
            error.message());
}

}  // namespace

Takeover::Takeover(io::Loop& loop, io::Transport& transport, metadata::MetadataClient& metadata,
                   replication::ReplicaTable& replicas, NodeId self, std::function<bool(std::string_view)> owns,
                   bool weaker_fsync)
    : loop_(loop),
      transport_(transport),
      metadata_(metadata),
      replicas_(replicas),
      self_(self),
      owns_(std::move(owns)),
      weaker_fsync_(weaker_fsync) {}

void Takeover::start() {
  subscription_ = metadata_.subscribe(
      [this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) { follow(before.get(), *now); });
  follow(nullptr, *metadata_.view());
}

void Takeover::stop() {
  subscription_.reset();
  turns_.clear();
  on_incomplete_ = nullptr;
}

void Takeover::follow(const metadata::View* before, const metadata::View& now) {
  drop_deleted_topics(now);
  for (std::size_t i = 0; i < metadata::View::kBuckets; ++i) {
    if (before != nullptr && &before->bucket(i) == &now.bucket(i)) continue;
    for (const auto& [name, topic] : now.bucket(i).topics) {
      const metadata::TopicPtr earlier = before != nullptr ? before->find_topic(name) : nullptr;
      if (earlier != topic && owns_(name)) follow_topic(earlier.get(), *topic);
    }
  }
}

void Takeover::drop_deleted_topics(const metadata::View& now) {
  const auto deleted = [&](const auto& entry) { return now.find_topic(entry.first) == nullptr; };
  std::erase_if(hand_overs_, deleted);
  std::erase_if(turns_, deleted);
}

void Takeover::follow_topic(const metadata::TopicInfo* before, const metadata::TopicInfo& topic) {
  const metadata::SegmentInfo& last = topic.last();
  const auto turn = turns_.find(topic.id);
  if (turn != turns_.end() && (!is_recoverer(topic, self_) || turn->second.seal_epoch != last.seal_epoch)) {
    turns_.erase(turn);
  }
  if (last.state != metadata::SegmentState::kSealing) hand_overs_.erase(topic.id);
  if (is_recoverer(topic, self_) && !turns_.contains(topic.id)) {
    Turn& begun = turns_[topic.id];
    begun.seal_epoch = last.seal_epoch;
    begun.flow.start(take_over(topic.id));
  }
  cut_sealed_replicas(before, topic);
}

io::Flow<> Takeover::take_over(TopicId id) {
  for (std::uint64_t attempts = 1;; ++attempts) {
    const metadata::TopicPtr topic = metadata_.view()->find_topic(id);
    if (!topic || !is_recoverer(*topic, self_)) co_return;

    RecoveryAttempt attempt;
    const auto found = co_await io::completion<Result<RecoveredEnd>>([&](auto done) {
      attempt.recovery =
          std::make_shared<SegmentRecovery>(loop_, transport_, replicas_, recovery_options(*topic), done);
      attempt.recovery->start();
    });
    if (found) {
      const Status sealed = co_await seal_and_open_next(topic, *found);
      // With a conflict another command was first. Either way the view says what comes next.
      if (sealed || sealed.error().code == ErrorCode::kConflict) co_return;
      warn_of_failure(*topic, attempts, sealed.error());
    } else {
      warn_of_failure(*topic, attempts, found.error());
      const auto earlier = hand_overs_.find(id);
      const unsigned hand_overs = earlier == hand_overs_.end() ? 0 : earlier->second;
      if (should_hand_over(found.error().code, attempts, hand_overs)) {
        co_await io::delay(loop_, hand_over_delay(hand_overs));
        hand_over(*topic);
      }
    }
    co_await io::delay(loop_, retry_delay(attempts));
  }
}

replication::RecoveryOptions Takeover::recovery_options(const metadata::TopicInfo& topic) const {
  const metadata::SegmentInfo& last = topic.last();
  const metadata::ViewPtr view = metadata_.view();
  std::vector<NodeId> gone;
  std::ranges::copy_if(last.replicas, std::back_inserter(gone),
                       [&](NodeId replica) { return metadata::disk_is_gone(*view, last, replica); });
  std::vector<NodeId> awaited;
  std::ranges::copy_if(last.replicas, std::back_inserter(awaited), [&](NodeId replica) {
    return replica != last.leader && metadata::can_work_on(*view, last, replica) && view->find_node(replica)->serves();
  });
  return {.key = {topic.id, last.id},
          .base = last.base,
          .seal_epoch = last.seal_epoch,
          .replicas = last.replicas,
          .self = self_,
          .gone = std::move(gone),
          .lose_data = last.lose_data,
          .version = view->version(),
          .awaited = std::move(awaited)};
}

/// The command is a compare-and-set: it may be proposed again when its outcome is unknown.
io::Flow<Status> Takeover::seal_and_open_next(metadata::TopicPtr topic, RecoveredEnd found) {
  metadata::Command command;
  metadata::CompleteSealAndOpen& complete = *command.mutable_complete_seal_and_open();
  complete.set_topic_id(topic->id.value());
  complete.set_segment_id(topic->last().id.value());
  complete.set_seal_epoch(topic->last().seal_epoch.value());
  complete.set_end(found.end.value());
  complete.set_hash(found.hash);
  complete.set_bytes(found.bytes);
  complete.set_latest_ms(found.latest_ms);
  complete.set_weaker_fsync(weaker_fsync_ || found.lost_unwritten);
  for (const NodeId holder : found.holders) complete.add_holders(holder.value());
  co_return co_await io::completion<Status>([&](auto done) {
    // The new view ends this flow before the answer comes, so the callback writes the log line by itself.
    auto on_applied = [topic, end = found.end, holders = found.holders.size(),
                       done](const Result<metadata::Applied>& applied) mutable {
      const Status outcome = metadata::outcome_of(applied);
      if (outcome) {
        log::info("topic {} segment {}: ends at {}, held by {} nodes", topic->name, topic->last().id, end, holders);
      }
      done(outcome);
    };
    metadata_.propose(std::move(command), std::move(on_applied));
  });
}

void Takeover::hand_over(const metadata::TopicInfo& topic) {
  const auto other = metadata::choose_recoverer(*metadata_.view(), topic.last());
  if (!other) return;
  ++hand_overs_[topic.id];
  metadata_.propose(metadata::begin_seal(topic, *other), [](const Result<metadata::Applied>&) {});
}

void Takeover::cut_sealed_replicas(const metadata::TopicInfo* before, const metadata::TopicInfo& topic) {
  const auto look = [&](const metadata::SegmentInfo& segment, const metadata::SegmentInfo* earlier) {
    const bool replicated = segment.replicas.size() > 1;  // a single replica ends where the segment does
    if (!segment.sealed() || !replicated || !segment.has_replica(self_)) return;
    const bool cut_begun = replicas_.seal_began({topic.id, segment.id}, topic.after(segment).epoch);
    if (needs_cut(segment, earlier, topic.last().id, cut_begun)) cut_at_end(topic, segment);
  };
  topic.segments.each_changed(before != nullptr ? &before->segments : nullptr, look);
}

void Takeover::cut_at_end(const metadata::TopicInfo& topic, const metadata::SegmentInfo& segment) {
  const storage::SegmentKey key{topic.id, segment.id};
  replicas_.seal_at(key, segment.base, segment.end, topic.after(segment).epoch,
                    guard_.wrap([this, name = topic.name, key](const Result<bool>& whole) {
                      if (!whole) {
                        return log::error("topic {} segment {}: {}", name, key.segment, whole.error().message());
                      }
                      if (*whole) return;
                      log::error("topic {} segment {}: this replica lacks records", name, key.segment);
                      if (on_incomplete_) on_incomplete_(key);
                    }));
}

}  // namespace walrus::controller
