#include "kafka/handlers/fetch.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "broker/partition_reader.h"
#include "kafka/brokers.h"
#include "kafka/handlers/items.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/read_fields.h"
#include "kafka/partitions.h"
#include "kafka/redirects.h"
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
/// The bytes of small batches whose reading takes about as long as the visit of a partition.
constexpr std::size_t kBytesPerVisit = 4 * limits::kKiB;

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
/// more. So only requests that do not wait reserve memory for a large response. In a session it reads the partitions
/// that are due, and begins anew when an idle one becomes due during the wait.
class PendingFetch : public std::enable_shared_from_this<PendingFetch> {
 public:
  PendingFetch(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder)
      : context_(context),
        connection_(caller.connection),
        authorizer_(caller.authorizer),
        user_(caller.user),
        kept_session_(caller.fetch_session),
        session_(kept_session_->has_request() ? kept_session_.get() : nullptr),
        rack_(request.rack),
        request_max_bytes_(positive(request.max_bytes)),
        max_bytes_(std::min(request_max_bytes_, caller.max_reply_bytes)),
        min_bytes_(std::min(positive(request.min_bytes), max_bytes_)),
        max_wait_(std::clamp<io::Duration>(std::chrono::milliseconds(request.max_wait_ms), io::Duration::zero(),
                                           limits::kMaxReadWait)),
        isolation_(isolation_from(request.isolation)),
        responder_(std::move(responder)) {}

  void start(const Caller& caller, const FetchRequest& request) {
    if (session_) {
      // A watch fires a moment after the write's response, and a request that does not wait could miss it.
      if (min_bytes_ == 0 || max_wait_ == io::Duration::zero()) session_->make_all_due();
      session_->check_idle(context_.loop.turn_time());
      resolve(caller, {.topics = session_->due_topics()});
      caller_.emplace(caller).recent_topics = nullptr;
      if (partition_count_ == 0) return wait();
    } else {
      resolve(caller, request);
    }
    read({.min_bytes = 0, .max_bytes = max_bytes_});
  }

 private:
  /// A partition that is read.
  struct Reading {
    FetchResponse::Partition* response;  // into response_
    std::size_t position;                // among the partitions of response_
    metadata::PartitionPtr partition;
    std::size_t batches_sent = 0;
  };
  using Parts = std::vector<Result<PartitionReader::Part>>;

  bool by_id() const { return responder_.version() >= FetchRequest::kByIdSince; }

  /// Outlines the response, and finds the partitions to read.
  void resolve(const Caller& caller, const FetchRequest& request) {
    response_ = outline_response<FetchResponse>(request);
    reads_.clear();
    readings_.clear();
    partition_count_ = 0;
    const std::size_t count = count_partitions(request);
    reads_.reserve(count);
    readings_.reserve(count);
    const metadata::ViewPtr view = context_.metadata.view();
    const bool redirects = redirects_to_leaders(context_, *view);
    const auto add = [&](const FoundTopic& topic, const FetchRequest::Partition& partition_request,
                         auto& partition_response) {
      const std::size_t position = partition_count_++;
      FoundPartition partition = topic.partition(*view, partition_request.index);
      if (!partition) {
        partition_response.aborted.emplace();
        return refuse(partition_response, partition.error);
      }
      if (const KafkaError error = epoch_error(*partition, std::max(partition_request.leader_epoch, -1));
          error != KafkaError::kNone) {
        return refuse(partition_response, error);
      }
      if (partition_request.offset < 0) return refuse(partition_response, KafkaError::kOffsetOutOfRange);
      if (redirects && has_better_leader(context_, caller, *view, *partition)) {
        return refuse(partition_response, KafkaError::kNotLeaderOrFollower);
      }
      const auto near = rack_.empty() ? std::nullopt : replica_in_rack(context_, caller, *view, *partition, rack_);
      if (!near && redirect_to_leader(caller, *view, *partition, partition_request, partition_response)) return;
      if (near && near != context_.self) {
        partition_response.preferred_replica = broker_id(*near);
        max_wait_ = io::Duration::zero();
      }
      caller.note_topic(Direction::kOut, partition->topic->name);
      reads_.push_back(
          {.partition = partition->name,
           .from = Offset(static_cast<std::uint64_t>(partition_request.offset)),
           .max_bytes = partition_response.preferred_replica < 0 ? positive(partition_request.max_bytes) : 0,
           .id = partition->id,
           .own_replica = near == context_.self && partition->last().leader != context_.self,
           .leader_epoch = epoch_from(partition_request.leader_epoch)});
      readings_.push_back({&partition_response, position, std::move(partition.info)});
    };
    each_partition(caller, metadata::Operation::kRead, *view, by_id(), request, response_, add);
  }

  std::uint64_t read(PartitionReader::Bounds bounds) {
    bounds.isolation = isolation_;
    bounds.skips_cold = true;
    bounds.counted_in = context_.fetch_reads.get();
    return context_.reader.read(reads_, bounds, connection_,
                                [self = shared_from_this()](const Parts& parts) { self->on_read(parts); });
  }

  void wait() {
    const io::TimePoint now = context_.loop.turn_time();
    if (!deadline_) deadline_ = now + max_wait_;
    responder_.wait();
    const std::uint64_t number = read({.min_bytes = min_bytes_,
                                       .max_bytes = max_bytes_,
                                       .max_wait = std::min(max_wait_, *deadline_ - now),
                                       .ends_at_stop = true});
    if (!session_) return;
    session_->when_more_due([&reader = context_.reader, number] { reader.end_wait(number); });
  }

  /// For a read that has found fewer than min_bytes.
  bool may_wait() const {
    if (max_wait_ == io::Duration::zero() || context_.reader.is_stopping()) return false;
    if (!deadline_) return !reads_.empty();
    return has_more_due() && context_.loop.turn_time() < *deadline_;
  }
  bool has_more_due() const { return session_ && session_->has_more_due(); }

  /// With a large min_bytes the same partitions could be read again for each idle one. Once that has cost as much as a
  /// visit of all, the request waits for all.
  void resolve_again(std::size_t bytes_read) {
    repeated_ += reads_.size() + bytes_read / kBytesPerVisit;
    if (repeated_ > session_->size()) session_->make_all_due();
    resolve(*caller_, {.topics = session_->due_topics()});
  }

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

  void on_read(const Parts& parts) {
    std::size_t bytes = 0;
    std::size_t response_bytes = 0;
    for (std::size_t i = 0; i < parts.size(); ++i) {
      Reading& reading = readings_[i];
      if (!parts[i]) {
        refuse(*reading.response, fetch_error(parts[i].error().code));
        redirect_after_error(*reading.response, reads_[i]);
        continue;
      }
      bytes += total_size(parts[i]->batches);
      reading.batches_sent = fill(*reading.response, *parts[i], reads_[i].max_bytes, response_bytes);
    }
    if (bytes >= min_bytes_ || !may_wait()) return respond(parts);
    for (const Reading& reading : readings_) reading.response->records = {};
    if (has_more_due()) resolve_again(bytes);
    wait();
  }

  void respond(const Parts& parts) {
    if (deadline_) remove_denied();
    count_sent(parts);
    const auto busy = std::ranges::count_if(readings_, [](const Reading& each) { return each.batches_sent > 0; });
    kept_session_->note_busy(static_cast<std::size_t>(busy));
    if (session_) end_in_session(parts);
    responder_.send(response_);
  }

  void end_in_session(const Parts& parts) {
    std::vector<metadata::PartitionPtr> caught_up(partition_count_);
    for (std::size_t i = 0; i < parts.size(); ++i) {
      Reading& reading = readings_[i];
      if (reading.response->error != KafkaError::kNone || reading.response->preferred_replica >= 0) continue;
      const PartitionReader::Part& part = *parts[i];
      const Offset next =
          reading.batches_sent == 0
              ? reads_[i].from
              : storage::parse_batch_header(part.batches[reading.batches_sent - 1].view())->end_offset();
      // The last stable offset can move without the high watermark, which is all that a watch follows.
      if (next == part.end && next == part.last_stable) caught_up[reading.position] = std::move(reading.partition);
    }
    broker::PartitionWatches& watches = context_.reader.watches();
    session_->end(response_, caught_up, std::bind_front(&broker::PartitionWatches::add, &watches));
    watches.flush();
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

  void count_sent(const Parts& parts) const {
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (readings_[i].response->error != KafkaError::kNone) continue;
      std::uint64_t records = 0;
      std::uint64_t bytes = 0;
      for (const SharedBytes& batch : std::span(parts[i]->batches).first(readings_[i].batches_sent)) {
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
      *readings_[i].response = {.index = readings_[i].response->index, .error = KafkaError::kTopicAuthorizationFailed};
    }
  }

  /// Also cancels the wait, so that the client sees the error immediately.
  void refuse(FetchResponse::Partition& partition_response, KafkaError error) {
    partition_response.error = error;
    max_wait_ = io::Duration::zero();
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
  const std::shared_ptr<FetchSession> kept_session_;  // of the connection
  FetchSession* const session_;                       // the same; null for a request without one
  std::optional<Caller> caller_;                      // kept in a session
  const std::string rack_;
  const std::size_t request_max_bytes_;
  const std::size_t max_bytes_;
  const std::size_t min_bytes_;
  io::Duration max_wait_;
  const Isolation isolation_;
  std::optional<io::TimePoint> deadline_;  // from the first wait on
  std::size_t repeated_ = 0;               // the work of the reads before the last one, in visits of a partition
  FetchResponse response_;
  Responder responder_;
  std::vector<PartitionReader::PartitionRead> reads_;
  std::vector<Reading> readings_;    // one for each of reads_
  std::size_t partition_count_ = 0;  // in response_
};

}  // namespace

void handle_fetch(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder) {
  const auto fresh_id = static_cast<std::int32_t>(1 + context.loop.random() % std::numeric_limits<std::int32_t>::max());
  const KafkaError error = caller.fetch_session->begin(request, responder.version() >= FetchRequest::kByIdSince,
                                                       fresh_id, context.session_partitions);
  if (error != KafkaError::kNone) return responder.send(FetchResponse{.error = error});
  // A request that leaves its session empty ends it, and reads nothing.
  const bool ends_session = request.session_epoch > 0 && !caller.fetch_session->has_request();
  if (ends_session) return responder.send(FetchResponse{});
  std::make_shared<PendingFetch>(context, caller, request, std::move(responder))->start(caller, request);
}

}  // namespace walrus::kafka
