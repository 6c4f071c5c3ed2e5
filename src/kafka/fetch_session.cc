#include "kafka/fetch_session.h"

#include <limits>
#include <utility>

namespace walrus::kafka {
namespace {

constexpr std::int32_t kFirstEpoch = 0;  // begins a session
constexpr std::int32_t kNoEpoch = -1;    // ends a session, or fetches without one

}  // namespace

FetchSession::Begun FetchSession::begin(const FetchRequest& request, bool by_id, std::int32_t fresh_id,
                                        std::shared_ptr<std::size_t> in_shard) {
  response_kind_ = ResponseKind::kWithoutSession;
  if (request.session_epoch == kNoEpoch) {
    if (request.session == id_) close();
    return {};
  }
  if (request.session_epoch == kFirstEpoch) {
    close();
    in_shard_ = std::move(in_shard);
    if (!update({.topics = request.topics}) || entries_.empty()) return {};
    id_ = fresh_id;
    next_epoch_ = 1;
    by_id_ = by_id;
    response_kind_ = ResponseKind::kFull;
    return {};
  }
  if (id_ == 0 || request.session != id_) return {.error = KafkaError::kFetchSessionIdNotFound};
  if (request.session_epoch != next_epoch_) return {.error = KafkaError::kInvalidFetchSessionEpoch};
  if (by_id != by_id_) return {.error = KafkaError::kFetchSessionTopicIdError};
  if (!update(request)) return {.error = KafkaError::kFetchSessionIdNotFound};
  next_epoch_ = next_epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : next_epoch_ + 1;
  if (entries_.empty()) {
    close();
  } else {
    response_kind_ = ResponseKind::kIncremental;
  }
  return {.topics = all_topics()};
}

bool FetchSession::update(const FetchRequest& request) {
  for (const FetchRequest::Topic& topic : request.topics) {
    for (const FetchRequest::Partition& partition_request : topic.partitions) {
      if (const auto known = by_key_.find({partition_request.index, topic.id, topic.name}); known != by_key_.end()) {
        known->second->partition_request = partition_request;
        continue;
      }
      if (*in_shard_ >= kMaxSessionPartitions) {
        close();
        return false;
      }
      ++*in_shard_;
      const auto entry = entries_.insert(entries_.end(), {std::string(topic.name), topic.id, partition_request});
      by_key_.emplace(Key(partition_request.index, topic.id, entry->topic), entry);
    }
  }
  for (const FetchRequest::Forgotten& topic : request.forgotten) {
    for (const std::int32_t index : topic.partitions) {
      const auto known = by_key_.extract({index, topic.id, topic.name});
      if (known.empty()) continue;
      entries_.erase(known.mapped());
      --*in_shard_;
    }
  }
  return true;
}

std::vector<FetchRequest::Topic> FetchSession::all_topics() const {
  std::vector<FetchRequest::Topic> topics;
  for (const Entry& entry : entries_) {
    const bool same = !topics.empty() && topics.back().id == entry.topic_id && topics.back().name == entry.topic;
    if (!same) topics.push_back({.name = entry.topic, .id = entry.topic_id});
    topics.back().partitions.push_back(entry.partition_request);
  }
  return topics;
}

void FetchSession::end(FetchResponse& response) {
  if (response_kind_ == ResponseKind::kWithoutSession) return;
  response.session = id_;
  auto next = entries_.begin();
  for (FetchResponse::Topic& topic : response.topics) {
    std::vector<FetchResponse::Partition> included;
    for (FetchResponse::Partition& partition : topic.partitions) {
      const auto entry = next++;
      const bool has_records = !partition.records.batches.empty();
      const bool changed = has_records || partition.error != KafkaError::kNone || partition.preferred_replica >= 0 ||
                           partition.high_watermark != entry->sent_high_watermark ||
                           partition.last_stable_offset != entry->sent_last_stable ||
                           partition.start_offset != entry->sent_start_offset;
      entry->sent_high_watermark = partition.error == KafkaError::kNone ? partition.high_watermark : -1;
      entry->sent_last_stable = partition.last_stable_offset;
      entry->sent_start_offset = partition.start_offset;
      // Move it to the back, so that no partition starves when responses are full.
      if (has_records) entries_.splice(entries_.end(), entries_, entry);
      if (changed || response_kind_ == ResponseKind::kFull) included.push_back(std::move(partition));
    }
    topic.partitions = std::move(included);
  }
  std::erase_if(response.topics, [](const FetchResponse::Topic& topic) { return topic.partitions.empty(); });
}

void FetchSession::close() {
  if (in_shard_) *in_shard_ -= entries_.size();
  by_key_.clear();
  entries_.clear();
  id_ = 0;
}

}  // namespace walrus::kafka
