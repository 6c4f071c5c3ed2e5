#include "kafka/fetch_session.h"

#include <limits>
#include <utility>

namespace walrus::kafka {
namespace {

constexpr std::int32_t kFirstEpoch = 0;  // begins a session
constexpr std::int32_t kNoEpoch = -1;    // ends a session, or fetches without one

}  // namespace

KafkaError FetchSession::begin(const FetchRequest& request, bool by_id, std::int32_t fresh_id,
                               const std::shared_ptr<SessionPartitions>& in_shard) {
  response_kind_ = ResponseKind::kWithoutSession;
  if (request.session_epoch == kNoEpoch) {
    if (id_ != 0 && request.session == id_) close();
    if (id_ == 0) begin_implicit(request, by_id, in_shard);
    return KafkaError::kNone;
  }
  if (request.session_epoch == kFirstEpoch) {
    close();
    in_shard_ = in_shard;
    if (!update({.topics = request.topics}) || by_key_.empty()) return KafkaError::kNone;
    id_ = fresh_id;
    next_epoch_ = 1;
    by_id_ = by_id;
    response_kind_ = ResponseKind::kFull;
    return KafkaError::kNone;
  }
  if (id_ == 0 || request.session != id_) return KafkaError::kFetchSessionIdNotFound;
  if (request.session_epoch != next_epoch_) return KafkaError::kInvalidFetchSessionEpoch;
  if (by_id != by_id_) return KafkaError::kFetchSessionTopicIdError;
  if (!update(request)) return KafkaError::kFetchSessionIdNotFound;
  next_epoch_ = next_epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : next_epoch_ + 1;
  if (by_key_.empty()) {
    close();
  } else {
    response_kind_ = ResponseKind::kIncremental;
  }
  find_idle();
  return KafkaError::kNone;
}

bool FetchSession::update(const FetchRequest& request) {
  for (const FetchRequest::Topic& topic : request.topics) {
    for (const FetchRequest::Partition& partition_request : topic.partitions) {
      const auto entry = find_or_add(topic, partition_request.index, in_shard_->max);
      if (!entry) {
        close();
        return false;
      }
      set_request(*entry, partition_request);
    }
  }
  for (const FetchRequest::Forgotten& topic : request.forgotten) {
    for (const std::int32_t index : topic.partitions) {
      if (const auto known = by_key_.find({index, topic.id, topic.name}); known != by_key_.end()) remove(known->second);
    }
  }
  return true;
}

std::optional<FetchSession::Entries::iterator> FetchSession::find_or_add(const FetchRequest::Topic& topic,
                                                                         std::int32_t index, std::size_t max_count) {
  if (const auto known = by_key_.find({index, topic.id, topic.name}); known != by_key_.end()) return known->second;
  if (in_shard_->count >= max_count) return std::nullopt;
  ++in_shard_->count;
  const auto entry = due_.insert(due_.end(), {std::string(topic.name), topic.id, {.index = index}});
  by_key_.emplace(Key(index, topic.id, entry->topic), entry);
  return entry;
}

void FetchSession::set_request(Entries::iterator entry, const FetchRequest::Partition& partition_request) {
  if (entry->partition_request.leader_epoch != partition_request.leader_epoch) entry->watch.reset();
  entry->partition_request = partition_request;
  make_due(entry);
}

void FetchSession::remove(Entries::iterator entry) {
  by_key_.erase({entry->partition_request.index, entry->topic_id, entry->topic});
  (entry->is_idle ? idle_ : due_).erase(entry);
  --in_shard_->count;
}

void FetchSession::make_due(Entries::iterator entry) {
  if (std::exchange(entry->is_idle, false)) due_.splice(due_.end(), idle_, entry);
}

/// A client that has dropped the last response asks for the same offset as before, and gets the records again.
void FetchSession::find_idle() {
  for (auto next = due_.begin(); next != due_.end();) {
    const auto entry = next++;
    entry->is_idle = entry->watch && entry->partition_request.offset == entry->sent_high_watermark;
    if (entry->is_idle) idle_.splice(idle_.end(), due_, entry);
  }
}

void FetchSession::make_all_due() {
  while (!idle_.empty()) make_due(idle_.begin());
}

void FetchSession::check_idle(io::TimePoint now) {
  if (now < next_check_) return;
  next_check_ = now + kIdlePartitionCheck;
  make_all_due();
}

void FetchSession::on_access_change() {
  next_check_ = {};
  make_all_due();
  note_more_due();
}

void FetchSession::on_moved(Entries::iterator entry) {
  entry->watch.reset();
  if (!entry->is_idle) return;
  make_due(entry);
  note_more_due();
}

void FetchSession::note_more_due() {
  has_more_due_ = true;
  if (when_more_due_) std::exchange(when_more_due_, {})();
}

std::vector<FetchRequest::Topic> FetchSession::due_topics() {
  has_more_due_ = false;
  std::vector<FetchRequest::Topic> topics;
  for (const Entry& entry : due_) {
    const bool same = !topics.empty() && topics.back().id == entry.topic_id && topics.back().name == entry.topic;
    if (!same) topics.push_back({.name = entry.topic, .id = entry.topic_id});
    if (!same && topics.size() == 1) topics.back().partitions.reserve(due_.size());
    topics.back().partitions.push_back(entry.partition_request);
  }
  return topics;
}

bool FetchSession::note_sent(Entry& entry, const FetchResponse::Partition& partition) {
  const bool changed = partition.error != KafkaError::kNone || partition.preferred_replica >= 0 ||
                       partition.high_watermark != entry.sent_high_watermark ||
                       partition.last_stable_offset != entry.sent_last_stable ||
                       partition.start_offset != entry.sent_start_offset;
  entry.sent_high_watermark = partition.error == KafkaError::kNone ? partition.high_watermark : -1;
  entry.sent_last_stable = partition.last_stable_offset;
  entry.sent_start_offset = partition.start_offset;
  return changed;
}

void FetchSession::end(FetchResponse& response, std::span<metadata::PartitionPtr> caught_up,
                       const StartWatch& start_watch) {
  when_more_due_ = {};
  response.session = id_;
  std::vector<FetchResponse::Partition*> read(listed_.size());
  auto next = due_.begin();
  auto next_caught_up = caught_up.begin();
  for (FetchResponse::Topic& topic : response.topics) {
    auto included = topic.partitions.begin();
    for (FetchResponse::Partition& partition : topic.partitions) {
      const auto entry = next++;
      metadata::PartitionPtr& at_end = *next_caught_up++;
      const bool changed = note_sent(*entry, partition);
      if (changed || !at_end) entry->watch.reset();
      if (at_end && !entry->watch) {
        entry->watch = start_watch(std::move(at_end), Offset(static_cast<std::uint64_t>(partition.high_watermark)),
                                   [this, entry] { on_moved(entry); });
      }
      // Move it to the back, so that no partition starves when responses are full.
      const bool has_records = !partition.records.batches.empty();
      if (has_records) due_.splice(due_.end(), due_, entry);
      if (has_records || changed || response_kind_ != ResponseKind::kIncremental) std::swap(*included++, partition);
      if (response_kind_ == ResponseKind::kImplicit) read[entry->position] = &partition;
    }
    topic.partitions.erase(included, topic.partitions.end());
  }
  if (response_kind_ == ResponseKind::kImplicit) response.topics = list_all(read);
  std::erase_if(response.topics, [](const FetchResponse::Topic& topic) { return topic.partitions.empty(); });
}

void FetchSession::close() {
  if (in_shard_) in_shard_->count -= by_key_.size();
  by_key_.clear();
  listed_ = {};
  due_.clear();
  idle_.clear();
  id_ = 0;
}

}  // namespace walrus::kafka
