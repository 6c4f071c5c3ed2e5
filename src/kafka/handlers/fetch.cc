#include "kafka/handlers/fetch.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "broker/partition_reader.h"
#include "kafka/brokers.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/read_fields.h"
#include "kafka/partitions.h"
#include "storage/record_batch.h"

namespace walrus::kafka {
namespace {

using broker::PartitionReader;

std::size_t positive(std::int32_t bytes) { return static_cast<std::size_t>(std::max(bytes, 0)); }

/// The aborted transactions that overlap the first `count` batches of the part.
std::vector<FetchResponse::Aborted> aborted_in(const PartitionReader::Part& part, std::size_t count) {
  std::vector<FetchResponse::Aborted> aborted;
  if (part.aborted.empty() || count == 0) return aborted;
  const auto last = storage::parse_batch_header(part.batches[count - 1].view());
  for (const AbortedRange& range : part.aborted) {
    if (last && range.first >= last->end_offset()) continue;
    aborted.push_back(
        {.producer_id = static_cast<std::int64_t>(range.producer.value()), .first_offset = number(range.first)});
  }
  return aborted;
}

constexpr std::int16_t kFirstHintFetch = 16;

/// A replica of the open segment in `rack` that the client can reach, this node before others.
std::optional<NodeId> replica_in_rack(const Context& context, const Caller& caller, const metadata::View& view,
                                      const metadata::PartitionInfo& partition, std::string_view rack) {
  std::optional<NodeId> found;
  for (const NodeId replica : partition.last().replicas) {
    const metadata::NodeInfo* const node = view.find_node(replica);
    if (node == nullptr || node->rack != rack || !node->serves() || !view.original(partition.last(), replica)) continue;
    if (replica == context.self || (!found && find_live_broker(context, caller, view, replica))) found = replica;
  }
  return found;
}

/// A Fetch in flight. It first reads what is available; if that is less than min_bytes, it reads again and waits for
/// more. So only requests that do not wait reserve memory for a large response.
class PendingFetch : public std::enable_shared_from_this<PendingFetch> {
 public:
  PendingFetch(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder)
      : context_(context),
        connection_(caller.connection),
        authorizer_(caller.authorizer),
        user_(caller.user),
        session_(caller.fetch_session),
        request_max_bytes_(positive(request.max_bytes)),
        max_bytes_(std::min(request_max_bytes_, caller.max_reply_bytes)),
        min_bytes_(std::min(positive(request.min_bytes), max_bytes_)),
        wait_left_(std::clamp<io::Duration>(std::chrono::milliseconds(request.max_wait_ms), io::Duration::zero(),
                                            limits::kMaxReadWait)),
        isolation_(isolation_from(request.isolation)),
        response_(outline_response<FetchResponse>(request)),
        responder_(std::move(responder)) {
    const metadata::ViewPtr view = context.metadata.view();
    const auto add = [&](const FoundTopic& topic, const FetchRequest::Partition& partition_request,
                         auto& partition_response) {
      const FoundPartition partition = topic.partition(*view, partition_request.index);
      if (!partition) {
        partition_response.aborted.emplace();
        return refuse(partition_response, partition.error);
      }
      if (const KafkaError error = epoch_error(*partition, std::max(partition_request.leader_epoch, -1));
          error != KafkaError::kNone) {
        return refuse(partition_response, error);
      }
      if (partition_request.offset < 0) return refuse(partition_response, KafkaError::kOffsetOutOfRange);
      const auto near =
          request.rack.empty() ? std::nullopt : replica_in_rack(context, caller, *view, *partition, request.rack);
      if (!near && redirect_to_leader(caller, *view, *partition, partition_request, partition_response)) return;
      if (near && near != context.self) {
        partition_response.preferred_replica = broker_id(*near);
        wait_left_ = io::Duration::zero();
      }
      caller.note_topic(Direction::kOut, partition->topic->name);
      reads_.push_back(
          {.partition = partition->name,
           .from = Offset(static_cast<std::uint64_t>(partition_request.offset)),
           .max_bytes = partition_response.preferred_replica < 0 ? positive(partition_request.max_bytes) : 0,
           .id = by_id() ? partition->id : PartitionId(),
           .own_replica = near == context.self && partition->last().leader != context.self,
           .leader_epoch = epoch_from(partition_request.leader_epoch)});
      partition_responses_.push_back(&partition_response);
    };
    each_partition(caller, metadata::Operation::kRead, *view, by_id(), request, response_, add);
  }

  void read(PartitionReader::Bounds bounds) {
    bounds.isolation = isolation_;
    bounds.skips_cold = true;
    context_.reader.read(
        reads_, bounds, connection_,
        [self = shared_from_this()](const std::vector<Result<PartitionReader::Part>>& parts) { self->on_read(parts); });
  }
  void read_available() { read({.min_bytes = 0, .max_bytes = max_bytes_}); }

 private:
  bool by_id() const { return responder_.version() >= FetchRequest::kByIdSince; }

  /// Redirects a consumer with a stale leader epoch, unless it is behind the open segment: it would chase the leader.
  bool redirect_to_leader(const Caller& caller, const metadata::View& view, const metadata::PartitionInfo& partition,
                          const FetchRequest::Partition& partition_request,
                          FetchResponse::Partition& partition_response) {
    const metadata::SegmentInfo& open = partition.last();
    const bool stale = partition_request.leader_epoch >= 0 && partition_request.leader_epoch < leader_epoch(partition);
    if (responder_.version() < kFirstHintFetch || !stale || open.leader == context_.self) return false;
    if (partition_request.offset < number(open.base) || open.state != metadata::SegmentState::kOpen) return false;
    const auto leader = find_live_broker(context_, caller, view, open.leader);
    if (!leader) return false;
    refuse(partition_response, KafkaError::kFencedLeaderEpoch);
    partition_response.leader = {.id = leader->id, .epoch = leader_epoch(partition)};
    auto& leaders = response_.leaders ? *response_.leaders : response_.leaders.emplace();
    if (std::ranges::count(leaders, leader->id, &MetadataResponse::Node::id) == 0) leaders.push_back(*leader);
    return true;
  }

  KafkaError fetch_error(ErrorCode code) const {
    if (code == ErrorCode::kFenced) return KafkaError::kFencedLeaderEpoch;
    const KafkaError error = read_error(code);
    return error == KafkaError::kUnknownTopicOrPartition && by_id() ? KafkaError::kUnknownTopicId : error;
  }

  void on_read(const std::vector<Result<PartitionReader::Part>>& parts) {
    std::size_t bytes = 0;
    std::size_t response_bytes = 0;
    batches_sent_.assign(parts.size(), 0);
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (!parts[i]) {
        refuse(*partition_responses_[i], fetch_error(parts[i].error().code));
        redirect_after_error(*partition_responses_[i], reads_[i]);
        continue;
      }
      bytes += total_size(parts[i]->batches);
      batches_sent_[i] = fill(*partition_responses_[i], *parts[i], reads_[i].max_bytes, response_bytes);
    }
    const io::Duration wait = std::exchange(wait_left_, io::Duration::zero());
    if (waited_) remove_denied();
    if (bytes >= min_bytes_ || wait == io::Duration::zero() || reads_.empty()) {
      count_sent(parts);
      session_->end(response_);
      return responder_.send(response_);
    }
    for (FetchResponse::Partition* partition_response : partition_responses_) partition_response->records = {};
    waited_ = true;
    responder_.wait();
    read({.min_bytes = min_bytes_, .max_bytes = max_bytes_, .max_wait = wait});
  }

  /// librdkafka and franz-go follow a preferred replica before they look at the error, and reset an offset only if the
  /// leader has refused it. So a response with an error never redirects a client away from the leader, and a follower
  /// that refuses an offset redirects the client to the leader.
  void redirect_after_error(FetchResponse::Partition& partition_response,
                            const PartitionReader::PartitionRead& read) const {
    const bool to_leader = read.own_replica && partition_response.error == KafkaError::kOffsetOutOfRange;
    const metadata::PartitionPtr partition =
        to_leader ? context_.metadata.view()->find_partition(read.partition) : nullptr;
    const bool is_other = partition && partition->last().leader != context_.self;
    partition_response.preferred_replica = is_other ? broker_id(partition->last().leader) : -1;
  }

  void count_sent(const std::vector<Result<PartitionReader::Part>>& parts) const {
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (partition_responses_[i]->error != KafkaError::kNone) continue;
      std::uint64_t records = 0;
      std::uint64_t bytes = 0;
      for (const SharedBytes& batch : std::span(parts[i]->batches).first(batches_sent_[i])) {
        records += storage::record_count(batch.view());
        bytes += batch.size();
      }
      context_.counters->add_traffic(FrontEnd::kKafka, Direction::kOut, reads_[i].partition, records, bytes);
    }
  }

  /// An ACL may have been revoked while the request waited.
  void remove_denied() {
    if (authorizer_ == nullptr || authorizer_->allows_all()) return;
    for (std::size_t i = 0; i < reads_.size(); ++i) {
      const std::string_view topic =
          metadata::topic_of_partition_name(reads_[i].partition).value_or(reads_[i].partition);
      if (authorizer_->may(*user_, metadata::Operation::kRead, metadata::Resource::kTopic, topic)) continue;
      *partition_responses_[i] = {.index = partition_responses_[i]->index,
                                  .error = KafkaError::kTopicAuthorizationFailed};
    }
  }

  /// Also cancels the wait, so that the client sees the error immediately.
  void refuse(FetchResponse::Partition& partition_response, KafkaError error) {
    partition_response.error = error;
    wait_left_ = io::Duration::zero();
  }

  /// Only the first batch of a response may exceed the client's limits. `response_bytes`: the bytes in it so far.
  /// Returns the number of batches taken.
  std::size_t fill(FetchResponse::Partition& partition_response, const PartitionReader::Part& part,
                   std::size_t max_bytes, std::size_t& response_bytes) const {
    partition_response.high_watermark = number(part.end);
    partition_response.last_stable_offset = number(std::max(part.last_stable, part.start));
    partition_response.start_offset = number(part.start);
    if (partition_response.preferred_replica >= 0) return 0;
    const std::size_t limit = std::min(response_bytes + max_bytes, request_max_bytes_);
    std::size_t count = 0;
    for (; count < part.batches.size() && (response_bytes == 0 || response_bytes + part.batches[count].size() <= limit);
         ++count) {
      response_bytes += part.batches[count].size();
    }
    partition_response.records.batches = broker::sent_batches(part, count);
    if (isolation_ == Isolation::kReadCommitted) partition_response.aborted = aborted_in(part, count);
    return count;
  }

  const Context& context_;
  const std::weak_ptr<const void> connection_;
  const access::Authorizer* const authorizer_;
  const std::shared_ptr<access::Caller> user_;
  const std::shared_ptr<FetchSession> session_;
  const std::size_t request_max_bytes_;
  const std::size_t max_bytes_;
  const std::size_t min_bytes_;
  io::Duration wait_left_;
  const Isolation isolation_;
  bool waited_ = false;
  FetchResponse response_;
  Responder responder_;
  std::vector<PartitionReader::PartitionRead> reads_;
  std::vector<FetchResponse::Partition*> partition_responses_;  // into response_, one for each of reads_
  std::vector<std::size_t> batches_sent_;                       // a count for each of reads_
};

}  // namespace

void handle_fetch(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder) {
  const auto fresh_id = static_cast<std::int32_t>(1 + context.loop.random() % std::numeric_limits<std::int32_t>::max());
  FetchSession::Begun begun = caller.fetch_session->begin(request, responder.version() >= FetchRequest::kByIdSince,
                                                          fresh_id, context.session_partitions);
  if (begun.error != KafkaError::kNone) return responder.send(FetchResponse{.error = begun.error});
  if (!begun.topics) {
    return std::make_shared<PendingFetch>(context, caller, request, std::move(responder))->read_available();
  }
  FetchRequest whole = request;
  whole.topics = *std::move(begun.topics);
  std::make_shared<PendingFetch>(context, caller, whole, std::move(responder))->read_available();
}

}  // namespace walrus::kafka
