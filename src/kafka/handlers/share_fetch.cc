// ShareFetch and ShareAcknowledge (share.h).
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "admin/group_configs.h"
#include "base/refusal_log.h"
#include "broker/partition_reader.h"
#include "kafka/handlers/groups.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/share.h"
#include "kafka/share_acknowledgements.h"
#include "kafka/share_queues.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/cursors/dead_letter_rules.h"
#include "storage/record_batch.h"

namespace walrus::kafka {
namespace {

using cursors::Acknowledgement;
using QueueResult = Result<cursors::GroupResponse>;
using QueueVerb = cursors::GroupCall::Verb;

constexpr std::size_t kPartitionsAtOnce = 8;  // they divide the records and bytes of a fetch
/// How long a fetch waits while its member has to finish records first. Acknowledgements queue behind the fetch.
constexpr io::Duration kBusyMemberWait = std::chrono::milliseconds(50);

KafkaError acknowledge_error(ErrorCode code) {
  if (code == ErrorCode::kOutcomeUnknown) return KafkaError::kRequestTimedOut;
  const bool not_leased = code == ErrorCode::kConflict || code == ErrorCode::kNotFound || code == ErrorCode::kRefused;
  return not_leased ? KafkaError::kInvalidRecordState : read_error(code);
}

KafkaError acquire_error(ErrorCode code) {
  using enum ErrorCode;
  if (code == kRefused || code == kInvalidArgument || code == kMetadataFull) return KafkaError::kInvalidRequest;
  return code == kOffsetOutOfRange ? KafkaError::kNotLeaderOrFollower : read_error(code);
}

/// A ShareFetch or ShareAcknowledge in flight. The next records are leased while the acknowledgements are written.
class PendingShare : public std::enable_shared_from_this<PendingShare> {
 public:
  using Acknowledged = std::move_only_function<void(ShareAcknowledgeResponse)>;

  PendingShare(const Context& context, Caller caller, std::shared_ptr<ShareSession> session)
      : context_(context), caller_(std::move(caller)), session_(std::move(session)) {}

  void start(const ShareFetchRequest& request, Responder responder) {
    fetch_responder_ = std::move(responder);
    take_partitions(request.common);
    if (!closes_) begin_fetch(request);
    advance();
  }

  void start(const ShareAcknowledgeRequest& request, Acknowledged done) {
    acknowledged_ = std::move(done);
    take_partitions(request);
    advance();
  }

 private:
  using Key = ShareSession::Key;

  bool is_fetch() const { return fetch_responder_.has_value(); }

  void take_partitions(const ShareAcknowledgeRequest& request) {
    closes_ = request.session_epoch == kCloseShareSession;
    for (const auto& topic : request.topics) {
      for (const AcknowledgedPartition& partition : topic.partitions) {
        const Key key(topic.id, partition.index);
        if (!partition.batches.empty() || !is_fetch()) acknowledge(key, partition, request.renews);
        if (is_fetch() && !closes_ && !session_->contains(key)) add(key);
      }
    }
  }

  FoundPartition find(const Key& key) const {
    const metadata::ViewPtr view = context_.metadata.view();
    return find_topic(caller_, metadata::Operation::kRead, *view, {}, key.first).partition(*view, key.second);
  }
  std::string config(std::string_view name, std::string_view usual) const {
    const metadata::ViewPtr view = context_.metadata.view();
    return std::string(metadata::text_in(metadata::group_configs(*view, session_->group()), name).value_or(usual));
  }

  /// `in_flight` counts the call until `done` has run.
  void call(const std::string& partition, cursors::GroupCall request, std::size_t& in_flight, QueueDone done,
            protocol::Position position = {}) {
    request.group = session_->group();
    ++in_flight;
    auto on_result = [self = shared_from_this(), &in_flight, done = std::move(done)](const QueueResult& result) {
      if (result && result->lease_ms > 0) {
        self->lease_ms_ = std::min(self->lease_ms_.value_or(UINT32_MAX), result->lease_ms);
      }
      done(result);
      --in_flight;
      self->advance();
    };
    call_queue(context_, partition, std::move(request), std::move(on_result), position);
  }

  void acknowledge(const Key& key, const AcknowledgedPartition& request, bool renews) {
    ShareOutcome& outcome = partitions_[key].acknowledged;
    auto ranges = acknowledgements_in(request, renews);
    if (!ranges) return refuse(outcome, KafkaError::kInvalidRequest, "the acknowledgements are malformed");
    const FoundPartition partition = find(key);
    if (!partition || ranges->empty()) return refuse(outcome, partition.error, {});
    if (std::ranges::count(*ranges, Acknowledgement::Type::kRenew, &Acknowledgement::type) > 0 &&
        config(metadata::kShareRenewConfig, "true") != "true") {
      return refuse(outcome, KafkaError::kInvalidRecordState, "the group's config does not allow renewals");
    }
    session_->note_leases(partition->name);  // the leases may be from an earlier session
    const bool had_last_attempt = session_->has_last_attempt();
    std::vector<ShareDeliveries::Range> renewed;
    for (const Acknowledgement& one : *ranges) {
      const ShareDeliveries::Range range{key, one.first, one.last};
      if (one.type == Acknowledgement::Type::kRenew) {
        renewed.push_back(range);
      } else {
        session_->deliveries().finish(range);
      }
    }
    if (had_last_attempt && !session_->has_last_attempt()) session_->turn().end();
    call(partition->name,
         {.verb = QueueVerb::kAcknowledge,
          .share = {.holder = session_->holder(), .acknowledgements = *std::move(ranges)}},
         writing_, [this, &outcome, renewed = std::move(renewed)](const QueueResult& result) {
           if (!result) return refuse(outcome, acknowledge_error(result.error().code), result.error().message());
           const io::TimePoint until = context_.loop.now() + std::chrono::milliseconds(result->lease_ms);
           for (const ShareDeliveries::Range& range : renewed) session_->deliveries().renew(range, until);
         });
  }

  void add(const Key& key) {
    partitions_.try_emplace(key);
    if (!session_->add(key)) return fail_fetch(key, KafkaError::kShareSessionLimitReached);
    if (const FoundPartition partition = find(key)) caller_.note_topic(Direction::kOut, partition->topic->name);
  }

  void begin_fetch(const ShareFetchRequest& request) {
    for (const auto& topic : request.forgotten) {
      for (const std::int32_t index : topic.partitions) session_->forget({topic.id, index});
    }
    max_records_ = static_cast<std::uint32_t>(std::max(request.max_records, 0));
    max_bytes_ = std::min(static_cast<std::size_t>(std::max(request.max_bytes, 0)), caller_.max_reply_bytes);
    whole_batches_ = request.acquire_mode == ShareFetchRequest::kWholeBatches;
    const auto wait = std::min<io::Duration>(std::chrono::milliseconds(request.max_wait_ms), limits::kMaxReadWait);
    deadline_ = context_.loop.now() + wait;
    if (request.max_wait_ms <= 0) session_->make_all_ready();  // the fetch cannot wait for a watch to report
    unasked_ = session_->size();
  }

  /// Runs after each event, and does whatever comes next.
  void advance() {
    timer_.cancel();
    if (is_fetch()) session_->await_ready(nullptr);
    if (acquiring_ == 0 && std::exchange(has_turn_, false)) settle_turn();
    if (acquiring_ > 0 || (max_records_ > 0 && !has_result_ && go_on_fetching())) return;
    has_result_ = true;
    if (writing_ == 0 && std::exchange(closes_, false)) {
      for (const std::string& partition : session_->leased_partitions()) {
        call(partition, {.verb = QueueVerb::kRelease, .share = {.holder = {.member = session_->holder().member}}},
             writing_, [](const QueueResult&) {});
      }
    }
    if (writing_ > 0) return;
    if (fetch_responder_) {
      return fetch_responder_->send(
          make_response<ShareFetchResponse>([](SharePartitionFetched& part) { return std::move(part); }));
    }
    acknowledged_(make_response<ShareAcknowledgeResponse>([](const SharePartitionFetched& part) {
      return SharePartitionAcknowledged{part.index, part.acknowledged, part.leader};
    }));
  }

  /// Asks the next ready partitions, or waits for one. False when the fetch is over.
  bool go_on_fetching() {
    const io::Duration wait = deadline_ - context_.loop.now();
    const bool is_late = wait <= io::Duration::zero();
    // An ACL may have been revoked while the request waited.
    const bool allowed = caller_.may(metadata::Operation::kRead, metadata::Resource::kGroup, session_->group());
    if (!allowed || session_->size() == 0) return false;
    if (session_->has_last_attempt()) forget_last_attempt_if_over();
    if (session_->has_last_attempt() || max_bytes_ == 0) return wait_for_member(wait);
    if (session_->awaits_last_attempt()) return acquire_last_attempt(wait);
    if (is_late && unasked_ == 0) return false;
    const std::vector<Key> ready = session_->next_ready(std::min<std::size_t>(kPartitionsAtOnce, max_records_));
    unasked_ -= std::min(unasked_, ready.size());
    for (const Key& key : ready) acquire(key, ready.size(), true);
    if (!ready.empty() || is_late) return acquiring_ > 0;
    // A clean stop waits for the outcome of acknowledgements.
    if (writing_ == 0 && fetch_responder_) fetch_responder_->wait();
    session_->await_ready([self = shared_from_this()] { self->advance(); });
    timer_ = context_.loop.after(wait, [this] { shared_from_this()->advance(); });
    return true;
  }

  /// The member may have acknowledged the record at its last attempt through another node.
  void forget_last_attempt_if_over() {
    const ShareDeliveries::Range record = session_->deliveries().last_attempt();
    const FoundPartition partition = find(record.partition);
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::GroupInfo* const queue = partition ? find_queue(*view, *partition, session_->group()) : nullptr;
    if (queue == nullptr || metadata::lag_of(*queue, record.first, record.last + 1) > 0) return;
    session_->deliveries().finish(record);
    session_->turn().end();
  }

  bool acquire_last_attempt(io::Duration wait) {
    if (member_is_busy_) return wait_for_member(wait);
    const Key key = session_->take_last_attempt();
    member_is_busy_ = session_->deliveries().any(context_.loop.now());
    if (member_is_busy_) {
      acquire(key, 1, true);  // only finds out whether another member has taken the record
      return acquiring_ > 0;
    }
    ++acquiring_;
    session_->turn().take([this, self = shared_from_this(), key](bool taken) {
      member_is_busy_ = !taken;
      has_turn_ = taken;
      if (taken && session_->contains(key)) {
        acquire(key, 1, false);
      } else {
        session_->note_last_attempt(key);
      }
      --acquiring_;
      advance();
    });
    return true;
  }

  /// After the acquisition for which the turn was taken: keeps the turn if a last attempt was acquired, else ends it.
  void settle_turn() {
    if (!session_->has_last_attempt()) return session_->turn().end();
    session_->turn().keep_while([session = session_.get()] { return session->has_last_attempt(); });
  }

  /// The fetch ends without records, but not at once: the client would ask again at once.
  bool wait_for_member(io::Duration wait) {
    if (wait <= io::Duration::zero()) return false;
    timer_ = context_.loop.after(std::min(wait, kBusyMemberWait), [this] {
      has_result_ = true;
      shared_from_this()->advance();
    });
    session_->await_ready([self = shared_from_this()] { self->advance(); });
    return true;
  }

  /// `busy`: the member has other records, or may get some in this response.
  void acquire(const Key& key, std::size_t parts, bool busy) {
    const FoundPartition partition = find(key);
    if (!partition) return fail_fetch(key, partition.error);
    const cursors::GroupCall request{.verb = QueueVerb::kAcquire,
                                     .records = static_cast<std::uint32_t>(max_records_ / parts),
                                     .bytes = static_cast<std::uint32_t>(std::max<std::size_t>(max_bytes_ / parts, 1)),
                                     .queue = {.busy = busy},
                                     .share = {.holder = session_->holder(), .whole_batches = whole_batches_}};
    const auto send = [this, key, request, info = partition.info](const QueueResult& opened) {
      if (!opened) return on_acquired(key, *info, opened);
      call(info->name, request, acquiring_,
           [this, key, info](const QueueResult& result) { on_acquired(key, *info, result); });
    };
    const metadata::ViewPtr view = context_.metadata.view();
    const Principal user = caller_.user ? caller_.user->principal() : Principal();
    if (has_share_queue(*view, *partition, session_->group()) &&
        !should_replace_subscriber(*view, *partition, session_->group(), user)) {
      return send({});
    }
    // A late request must not bring back the queue of a deleted group.
    const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*view, session_->group());
    if (!group || group->type != metadata::GroupType::kShare) {
      return fail_fetch(key, KafkaError::kUnknownTopicOrPartition, "this node knows no such share group");
    }
    const bool is_added = was_added_under(*view, *partition, session_->group());
    const auto start = admin::share_start(is_added ? "earliest" : config(metadata::kShareStartConfig, "latest"),
                                          context_.loop.wall_ms());
    if (!start) return send(fail(start.error()));
    call(partition->name, {.verb = QueueVerb::kShare, .queue = {.user = std::make_shared<const Principal>(user)}},
         acquiring_, send, *start);
  }

  void on_acquired(const Key& key, const metadata::PartitionInfo& partition, const QueueResult& result) {
    if (!result) return fail_fetch(key, acquire_error(result.error().code), result.error().message());
    if (!result->has_more) session_->watch(key, partition.name);
    if (result->acquired.empty() && result->last_attempt) session_->note_last_attempt(key);
    if (result->acquired.empty()) return;
    session_->note_leases(partition.name);
    if (!context_.metadata.view()->find_partition(partition.id)) return fail_fetch(key, KafkaError::kUnknownTopicId);
    has_result_ = true;
    SharePartitionFetched& part = partitions_[key];
    std::uint64_t records = 0;
    for (const cursors::AcquiredRange& range : result->acquired) {
      const auto count = static_cast<std::int16_t>(std::min<std::uint32_t>(range.attempts, INT16_MAX));
      part.acquired.push_back({range.first.value(), range.last.value(), count});
      records += range.last - range.first + 1;
      session_->deliveries().add({key, range.first, range.last}, context_.loop.now(),
                                 std::chrono::milliseconds(result->lease_ms), result->last_attempt);
    }
    const metadata::SegmentInfo* const segment = partition.holding(result->first);  // one read stays in one segment
    part.records.batches = broker::sent_batches(
        {.batches = result->batches,
         .epochs =
             std::vector(result->batches.size(), segment != nullptr ? partition.leader_epoch(*segment) : SegmentId())});
    const std::uint64_t bytes = total_size(result->batches);
    context_.counters->add_traffic(FrontEnd::kKafka, Direction::kOut, partition.name, records, bytes);
  }

  void fail_fetch(const Key& key, KafkaError error, std::string message = {}) {
    // Clients do not show the message.
    if (error == KafkaError::kInvalidRequest) log_refusal("share group " + session_->group() + ": " + message);
    refuse(partitions_[key].fetched, error, std::move(message));
    has_result_ = true;
  }

  template <class Response>
  Response make_response(auto convert) {
    const metadata::ViewPtr view = context_.metadata.view();
    Response response{
        .lease_ms = lease_ms_.value_or(
            metadata::effective_settings(*view, {}, session_->group(), metadata::share_queue_settings()).lease_ms)};
    for (auto& [key, part] : partitions_) {
      part.index = key.second;
      constexpr KafkaError kMoved = KafkaError::kNotLeaderOrFollower;
      if (part.fetched.error == kMoved || part.acknowledged.error == kMoved) part.leader = {.id = -1, .epoch = -1};
      if (response.topics.empty() || response.topics.back().id != key.first) {
        response.topics.push_back({.id = key.first});
      }
      response.topics.back().partitions.push_back(convert(part));
    }
    return response;
  }

  const Context& context_;
  const Caller caller_;
  const std::shared_ptr<ShareSession> session_;  // owns this object while it waits
  std::optional<Responder> fetch_responder_;
  Acknowledged acknowledged_;                        // replaces fetch_responder_ for a ShareAcknowledge
  std::map<Key, SharePartitionFetched> partitions_;  // of the response
  std::optional<std::uint32_t> lease_ms_;            // the shortest lease time of the partitions
  std::uint32_t max_records_ = 0;
  std::size_t max_bytes_ = 0;
  io::TimePoint deadline_;
  std::size_t unasked_ = 0;    // number of partitions that may still be asked after the deadline
  std::size_t acquiring_ = 0;  // calls in flight that acquire records, or prepare for that
  std::size_t writing_ = 0;    // calls in flight that acknowledge or release records
  io::Timer timer_;
  bool closes_ = false;
  bool whole_batches_ = false;
  bool member_is_busy_ = false;  // if true, this fetch gets no record at its last attempt
  bool has_turn_ = false;
  bool has_result_ = false;
};

KafkaError check_share_request(const Caller& caller, const ShareAcknowledgeRequest& request,
                               const ShareFetchRequest* fetch) {
  if (!request.group) return KafkaError::kInvalidRequest;
  const KafkaError denied = group_error(caller, metadata::Operation::kRead, *request.group);
  if (denied != KafkaError::kNone) return denied;
  const std::size_t id_bytes = request.member.value_or("").size();
  if (!valid_share_group(*request.group) || id_bytes == 0 || id_bytes > consumer_groups::kMaxMemberIdBytes) {
    return KafkaError::kInvalidRequest;
  }
  const bool opens = request.session_epoch == kOpenShareSession;
  if (fetch == nullptr) return opens ? KafkaError::kInvalidShareSessionEpoch : KafkaError::kNone;
  const bool wants_records =
      fetch->max_records != 0 || fetch->max_bytes != 0 || fetch->min_bytes != 0 || fetch->max_wait_ms != 0;
  const bool acknowledges = std::ranges::any_of(request.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, [](const auto& partition) { return !partition.batches.empty(); });
  });
  return (request.renews && wants_records) || (opens && acknowledges) ? KafkaError::kInvalidRequest : KafkaError::kNone;
}

ShareSessions::Found begin_share_request(const Context& context, const Caller& caller,
                                         const ShareAcknowledgeRequest& request) {
  const ShareSessionIndex::Name name(*request.group, *request.member);
  return caller.share_sessions->begin_request(context, caller.authorizer, name, request.session_epoch);
}

/// A ShareAcknowledge for a session that another connection has opened. It goes from shard to shard until it finds the
/// session.
struct StrayAcknowledge {
  Owned<ShareAcknowledgeRequest> request;
  std::shared_ptr<access::Caller> user;  // a copy
  PendingShare::Acknowledged done;
  std::size_t next_shard = 0;
  KafkaError error = KafkaError::kShareSessionNotFound;
};

void pass_on(const Context& from, StrayAcknowledge stray) {
  if (from.shards == nullptr || stray.next_shard == from.shards->shards.size()) {
    return stray.done({.error = stray.error});
  }
  const std::size_t shard = stray.next_shard++;
  from.shards->post(shard, [stray = std::move(stray)](const Context& context) mutable {
    const ShareAcknowledgeRequest& request = *stray.request;
    const auto found = context.share_sessions->find(ShareSessionIndex::Name(*request.group, *request.member));
    std::shared_ptr<ShareSession> session = found ? found->session.lock() : nullptr;
    if (!session || session->ended()) return pass_on(context, std::move(stray));
    stray.error = session->begin_request(request.session_epoch);
    if (stray.error != KafkaError::kNone) {
      return pass_on(context, std::move(stray));  // another shard may have a newer session
    }
    Caller caller{.authorizer = found->authorizer, .user = std::move(stray.user)};
    std::make_shared<PendingShare>(context, std::move(caller), std::move(session))
        ->start(request, std::move(stray.done));
  });
}

}  // namespace

void handle_share_fetch(const Context& context, const Caller& caller, const ShareFetchRequest& request,
                        Responder responder) {
  if (const KafkaError error = check_share_request(caller, request.common, &request); error != KafkaError::kNone) {
    return responder.send(ShareFetchResponse{.error = error});
  }
  auto [session, error] = begin_share_request(context, caller, request.common);
  if (!session) return responder.send(ShareFetchResponse{.error = error});
  std::make_shared<PendingShare>(context, caller, std::move(session))->start(request, std::move(responder));
}

void handle_share_acknowledge(const Context& context, const Caller& caller, Owned<ShareAcknowledgeRequest> request,
                              Responder responder) {
  auto respond = [responder = std::move(responder)](const ShareAcknowledgeResponse& response) mutable {
    responder.send(response);
  };
  if (const KafkaError error = check_share_request(caller, *request, nullptr); error != KafkaError::kNone) {
    return respond({.error = error});
  }
  auto [session, error] = begin_share_request(context, caller, *request);
  if (session) {
    return std::make_shared<PendingShare>(context, caller, std::move(session))->start(*request, std::move(respond));
  }
  if (error != KafkaError::kShareSessionNotFound) return respond({.error = error});
  pass_on(context, {.request = std::move(request),
                    .user = caller.user ? std::make_shared<access::Caller>(*caller.user) : nullptr,
                    .done = io::on_loop(context.loop, std::move(respond))});
}

}  // namespace walrus::kafka
