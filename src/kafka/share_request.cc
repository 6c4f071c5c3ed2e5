#include "kafka/share_request.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "admin/group_configs.h"
#include "base/refusal_log.h"
#include "broker/partition_reader.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/redirects.h"
#include "kafka/share_acknowledgements.h"
#include "kafka/share_queues.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/cursors/dead_letter_rules.h"
#include "storage/record_batch.h"

namespace walrus::kafka {
namespace {

using cursors::Acknowledgement;
namespace verbs = cursors::verbs;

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

}  // namespace

ShareRequest::ShareRequest(const Context& context, Caller caller, std::shared_ptr<ShareSession> session,
                           const ShareAcknowledgeRequest& request)
    : context_(context),
      caller_(std::move(caller)),
      session_(std::move(session)),
      closes_(request.session_epoch == kCloseShareSession) {
  for (const auto& topic : request.topics) {
    for (const AcknowledgedPartition& partition : topic.partitions) {
      acknowledge({topic.id, partition.index}, partition, request.renews);
    }
  }
}

ShareRequest::ShareRequest(const Context& context, Caller caller, std::shared_ptr<ShareSession> session,
                           const ShareFetchRequest& request)
    : context_(context),
      caller_(std::move(caller)),
      session_(std::move(session)),
      closes_(request.common.session_epoch == kCloseShareSession) {
  for (const auto& topic : request.common.topics) {
    for (const AcknowledgedPartition& partition : topic.partitions) {
      const Key key(topic.id, partition.index);
      if (!partition.batches.empty()) acknowledge(key, partition, request.common.renews);
      if (!closes_ && !session_->contains(key)) add(key);
    }
  }
  if (closes_) return;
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

FoundPartition ShareRequest::find(const Key& key) const {
  const metadata::ViewPtr view = context_.metadata.view();
  return find_topic(caller_, metadata::Operation::kRead, *view, {}, key.first).partition(*view, key.second);
}

std::string ShareRequest::config(std::string_view name, std::string_view usual) const {
  const metadata::ViewPtr view = context_.metadata.view();
  return std::string(metadata::text_in(metadata::group_configs(*view, session_->group()), name).value_or(usual));
}

io::Flow<ShareRequest::QueueResult> ShareRequest::call(std::string partition, cursors::GroupCall request,
                                                       protocol::Position position) {
  request.group = session_->group();
  QueueResult result = co_await await_queue(context_, std::move(partition), std::move(request), position);
  if (result && result->lease_ms > 0) lease_ms_ = std::min(lease_ms_.value_or(UINT32_MAX), result->lease_ms);
  co_return result;
}

template <class Response>
Response ShareRequest::make_response(auto convert) {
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

// Acknowledging.

io::Flow<ShareAcknowledgeResponse> ShareRequest::finish_acknowledgements() {
  co_await finish_writes();
  co_return make_response<ShareAcknowledgeResponse>([](const SharePartitionFetched& part) {
    return SharePartitionAcknowledged{part.index, part.acknowledged, part.leader};
  });
}

void ShareRequest::acknowledge(const Key& key, const AcknowledgedPartition& request, bool renews) {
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
  writes_.start(write_acknowledgements(partition->name, *std::move(ranges), std::move(renewed), outcome));
}

io::Flow<> ShareRequest::write_acknowledgements(std::string partition, std::vector<Acknowledgement> acknowledgements,
                                                std::vector<ShareDeliveries::Range> renewed, ShareOutcome& outcome) {
  const QueueResult result = co_await call(
      std::move(partition), {.verb = verbs::Acknowledge{session_->holder(), std::move(acknowledgements)}});
  if (!result) co_return refuse(outcome, acknowledge_error(result.error().code), result.error().message());
  const io::TimePoint until = context_.loop.now() + std::chrono::milliseconds(result->lease_ms);
  for (const ShareDeliveries::Range& range : renewed) session_->deliveries().renew(range, until);
}

io::Flow<> ShareRequest::finish_writes() {
  co_await writes_.await_empty();
  if (!closes_) co_return;
  const cursors::GroupCall release{.verb = verbs::Release{{.member = session_->holder().member}}};
  // A lease that is not released runs out.
  for (const std::string& partition : session_->leased_partitions()) {
    writes_.start(io::then(call(partition, release), [](const QueueResult&) {}));
  }
  co_await writes_.await_empty();
}

// Fetching.

void ShareRequest::add(const Key& key) {
  partitions_.try_emplace(key);
  if (!session_->add(key)) return fail_fetch(key, KafkaError::kShareSessionLimitReached);
  if (const FoundPartition partition = find(key)) caller_.note_topic(Direction::kOut, partition->topic->name);
}

io::Flow<ShareFetchResponse> ShareRequest::fetch(Responder& responder) {
  while (max_records_ > 0 && !has_result_) {
    if (!co_await fetch_once(responder)) break;
  }
  co_await finish_writes();
  co_return make_response<ShareFetchResponse>([](SharePartitionFetched& part) { return std::move(part); });
}

io::Flow<bool> ShareRequest::fetch_once(Responder& responder) {
  const io::Duration time_left = deadline_ - context_.loop.now();
  const bool is_late = time_left <= io::Duration::zero();
  // An ACL may have been revoked while the request waited.
  const bool allowed = caller_.may(metadata::Operation::kRead, metadata::Resource::kGroup, session_->group());
  if (!allowed || session_->size() == 0) co_return false;
  if (session_->has_last_attempt()) forget_last_attempt_if_over();
  if (session_->has_last_attempt() || max_bytes_ == 0 || (session_->awaits_last_attempt() && member_is_busy_)) {
    // The fetch ends without records, but not at once: the client would ask again at once.
    if (is_late) co_return false;
    co_return co_await await_change(std::min(time_left, kBusyMemberWait));
  }
  if (session_->awaits_last_attempt()) {
    co_await acquire_last_attempt();
    co_return true;
  }
  if (is_late && unasked_ == 0) co_return false;
  const std::vector<Key> ready = session_->next_ready(std::min<std::size_t>(kPartitionsAtOnce, max_records_));
  unasked_ -= std::min(unasked_, ready.size());
  if (!ready.empty()) {
    co_await io::for_each(context_.loop, ready.size(), kPartitionsAtOnce,
                          [&](std::size_t i) { return acquire(ready[i], ready.size(), true); });
    co_return true;
  }
  if (is_late) co_return false;
  if (writes_.empty()) responder.wait();  // a clean stop waits for the outcome of acknowledgements
  co_await await_change(time_left);
  co_return true;
}

io::Flow<bool> ShareRequest::await_change(io::Duration time) {
  io::Timer timer;
  const bool changed = co_await io::completion<bool>([&](auto done) {
    timer = context_.loop.after(time, [done] { done(false); });
    session_->await_ready([done] { done(true); });
    writes_.on_next_end([done] { done(true); });
  });
  session_->await_ready(nullptr);
  co_return changed;
}

void ShareRequest::forget_last_attempt_if_over() {
  const ShareDeliveries::Range record = session_->deliveries().last_attempt();
  const FoundPartition partition = find(record.partition);
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::GroupInfo* const queue = partition ? find_queue(*view, *partition, session_->group()) : nullptr;
  if (queue == nullptr || metadata::lag_of(*queue, record.first, record.last + 1) > 0) return;
  session_->deliveries().finish(record);
  session_->turn().end();
}

io::Flow<> ShareRequest::acquire_last_attempt() {
  const Key key = session_->take_last_attempt();
  member_is_busy_ = session_->deliveries().any(context_.loop.now());
  // This only finds out whether another member has taken the record.
  if (member_is_busy_) co_return co_await acquire(key, 1, true);
  const bool has_turn = co_await io::completion<bool>([&](auto done) { session_->turn().take(std::move(done)); });
  member_is_busy_ = !has_turn;
  if (has_turn && session_->contains(key)) {
    co_await acquire(key, 1, false);
  } else {
    session_->note_last_attempt(key);
  }
  if (!has_turn) co_return;
  if (!session_->has_last_attempt()) co_return session_->turn().end();
  session_->turn().keep_while([session = session_.get()] { return session->has_last_attempt(); });
}

io::Flow<> ShareRequest::acquire(Key key, std::size_t parts, bool busy) {
  const FoundPartition partition = find(key);
  if (!partition) co_return fail_fetch(key, partition.error);
  if (const metadata::ViewPtr view = context_.metadata.view();
      redirects_to_leaders(context_, *view) && has_better_leader(context_, caller_, *view, *partition)) {
    co_return fail_fetch(key, KafkaError::kNotLeaderOrFollower);
  }
  if (!co_await open_queue(key, *partition)) co_return;
  const verbs::Acquire verb{.holder = session_->holder(),
                            .max_records = static_cast<std::uint32_t>(max_records_ / parts),
                            .max_bytes = static_cast<std::uint32_t>(std::max<std::size_t>(max_bytes_ / parts, 1)),
                            .whole_batches = whole_batches_,
                            .busy = busy};
  const QueueResult result = co_await call(partition->name, {.verb = verb});
  if (!result) co_return fail_fetch(key, result.error());
  add_acquired(key, *partition, *result);
}

io::Flow<bool> ShareRequest::open_queue(const Key& key, const metadata::PartitionInfo& partition) {
  const metadata::ViewPtr view = context_.metadata.view();
  const Principal user = caller_.user ? caller_.user->principal() : Principal();
  if (has_share_queue(*view, partition, session_->group()) &&
      !should_replace_subscriber(*view, partition, session_->group(), user)) {
    co_return true;
  }
  // A late request must not bring back the queue of a deleted group.
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*view, session_->group());
  if (!group || group->type != metadata::GroupType::kShare) {
    fail_fetch(key, KafkaError::kUnknownTopicOrPartition, "this node knows no such share group");
    co_return false;
  }
  const bool is_added = was_added_under(*view, partition, session_->group());
  const auto start = admin::share_start(is_added ? "earliest" : config(metadata::kShareStartConfig, "latest"),
                                        context_.loop.wall_ms());
  if (!start) {
    fail_fetch(key, start.error());
    co_return false;
  }
  const QueueResult opened =
      co_await call(partition.name, {.verb = verbs::Share{.user = std::make_shared<const Principal>(user)}}, *start);
  if (!opened) fail_fetch(key, opened.error());
  co_return opened.has_value();
}

void ShareRequest::add_acquired(const Key& key, const metadata::PartitionInfo& partition,
                                const cursors::GroupResponse& result) {
  if (!result.has_more) session_->watch(key, partition.name);
  if (result.acquired.empty() && result.last_attempt) session_->note_last_attempt(key);
  if (result.acquired.empty()) return;
  session_->note_leases(partition.name);
  if (!context_.metadata.view()->find_partition(partition.id)) return fail_fetch(key, KafkaError::kUnknownTopicId);
  has_result_ = true;
  SharePartitionFetched& part = partitions_[key];
  std::uint64_t records = 0;
  for (const cursors::AcquiredRange& range : result.acquired) {
    const auto count = static_cast<std::int16_t>(std::min<std::uint32_t>(range.attempts, INT16_MAX));
    part.acquired.push_back({range.first.value(), range.last.value(), count});
    records += range.last - range.first + 1;
    session_->deliveries().add({key, range.first, range.last}, context_.loop.now(),
                               std::chrono::milliseconds(result.lease_ms), result.last_attempt);
  }
  const metadata::SegmentInfo* const segment = partition.segment_at(result.first);  // one read stays in one segment
  part.records.batches = broker::sent_batches(
      {.batches = result.batches,
       .epochs =
           std::vector(result.batches.size(), segment != nullptr ? partition.leader_epoch(*segment) : SegmentId())});
  const std::uint64_t bytes = total_size(result.batches);
  context_.counters->add_traffic(FrontEnd::kKafka, Direction::kOut, partition.name, records, bytes);
}

void ShareRequest::fail_fetch(const Key& key, KafkaError error, std::string message) {
  // Clients do not show the message.
  if (error == KafkaError::kInvalidRequest) log_refusal("share group " + session_->group() + ": " + message);
  refuse(partitions_[key].fetched, error, std::move(message));
  has_result_ = true;
}

void ShareRequest::fail_fetch(const Key& key, const Error& error) {
  fail_fetch(key, acquire_error(error.code), error.message());
}

}  // namespace walrus::kafka
