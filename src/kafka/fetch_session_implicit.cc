// The fetch session of a client that uses none, such as librdkafka.
#include <algorithm>
#include <utility>

#include "kafka/fetch_session.h"
#include "kafka/handlers/read_fields.h"

namespace walrus::kafka {
namespace {

/// Implicit sessions begin only in the first half of the shard's limit. The rest is for clients that ask for a session.
constexpr std::size_t kImplicitShareDivisor = 2;

}  // namespace

void FetchSession::begin_implicit(const FetchRequest& request, bool by_id,
                                  const std::shared_ptr<SessionPartitions>& in_shard) {
  std::size_t count = 0;
  for (const FetchRequest::Topic& topic : request.topics) count += topic.partitions.size();
  const bool fits = in_shard->count - size() + count <= in_shard->max / kImplicitShareDivisor;
  const bool has_empty_topic =
      std::ranges::any_of(request.topics, [](const auto& one) { return one.partitions.empty(); });
  if (count < busy_ + kMinImplicitPartitions || !fits || has_empty_topic) return close();
  if (by_id != by_id_ || request.isolation != isolation_) close();
  by_id_ = by_id;
  isolation_ = request.isolation;
  in_shard_ = in_shard;
  if (!update_implicit(request)) return close();
  find_idle();
  response_kind_ = ResponseKind::kImplicit;
}

/// False if the request lists a partition twice. Clients keep the order of their partitions or rotate it, so most are
/// found after their predecessor. Those that are due are read in the order of the request, as without a session.
bool FetchSession::update_implicit(const FetchRequest& request) {
  const std::vector<Entries::iterator> before = std::exchange(listed_, {});
  listed_.reserve(before.size());
  std::size_t next = 0;  // in `before`
  for (const FetchRequest::Topic& topic : request.topics) {
    for (const FetchRequest::Partition& asked : topic.partitions) {
      const bool is_next = next < before.size() && before[next]->partition_request.index == asked.index &&
                           before[next]->topic_id == topic.id && before[next]->topic == topic.name;
      const auto found = is_next ? before[next] : find_or_add(topic, asked.index, in_shard_->max);
      if (!found || std::exchange((*found)->is_listed, true)) return false;
      const auto entry = *found;
      next = std::exchange(entry->position, listed_.size()) + 1;
      listed_.push_back(entry);
      const FetchRequest::Partition& known = entry->partition_request;
      if (entry->is_idle && known.offset == asked.offset && known.leader_epoch == asked.leader_epoch) {
        entry->partition_request = asked;
        continue;
      }
      set_request(entry, asked);
      due_.splice(due_.end(), due_, entry);
    }
  }
  for (const auto entry : before) {
    if (!entry->is_listed) remove(entry);
  }
  for (const auto entry : listed_) entry->is_listed = false;
  return true;
}

std::vector<FetchResponse::Topic> FetchSession::list_all(std::span<FetchResponse::Partition* const> read) const {
  std::vector<FetchResponse::Topic> topics;
  const bool lists_aborted = isolation_from(isolation_) == Isolation::kReadCommitted;
  for (const auto entry : listed_) {
    const bool same = !topics.empty() && topics.back().id == entry->topic_id && topics.back().name == entry->topic;
    if (!same) topics.push_back({.name = entry->topic, .id = entry->topic_id});
    if (topics.size() == 1 && !same) topics.back().partitions.reserve(listed_.size());
    FetchResponse::Partition& partition = topics.back().partitions.emplace_back();
    if (read[entry->position] != nullptr) {
      partition = std::move(*read[entry->position]);
      continue;
    }
    partition.index = entry->partition_request.index;
    partition.high_watermark = entry->sent_high_watermark;
    partition.last_stable_offset = entry->sent_last_stable;
    partition.start_offset = entry->sent_start_offset;
    if (lists_aborted) partition.aborted.emplace();
  }
  return topics;
}

}  // namespace walrus::kafka
