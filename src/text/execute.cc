#include "text/execute.h"

#include <fmt/core.h>

#include <any>
#include <string>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "cursors/kafka_groups.h"
#include "protocol/record.h"
#include "storage/record_batch.h"
#include "text/admin/requests.h"
#include "text/preview_request.h"
#include "text/read_reply.h"
#include "text/verb_actions.h"

namespace walrus::text {
namespace {

using protocol::Verb;
namespace verbs = cursors::verbs;

/// Where the reply to one request goes.
struct ReplyTo {
  std::shared_ptr<ReplySink> sink;
  std::uint64_t slot;

  /// An empty text is a plain OK.
  void operator()(const Result<std::string>& text) const {
    if (!text) return refuse(text.error());
    send({.kind = text->empty() ? Reply::Kind::kOk : Reply::Kind::kOkPayload, .payload = *text});
  }
  void send_records(const Result<ReadReply>& reply) const {
    if (!reply) return refuse(reply.error());
    send({.kind = Reply::Kind::kOkPayload, .payload = reply->head, .body = reply->body});
  }
  void refuse(const Error& error) const {
    send({.kind = Reply::Kind::kError, .payload = error.message(), .error = error.code});
  }
  void send(const Reply& reply) const {
    sink->on_reply(slot, reply);
    sink->flush_soon();
  }
};

/// The records of an MPUT, which its parser has checked.
void add_records(storage::BatchBuilder& to, const protocol::Request& request, std::int64_t now_ms) {
  std::string_view body = request.payload;
  std::vector<storage::RecordHeader> headers;
  while (!body.empty()) {
    const auto record = protocol::take_record(body);
    WALRUS_ASSERT(record, "the parser has checked them");
    headers.clear();
    for (const auto& [name, value, is_null] : record->headers) headers.push_back({name, value, is_null});
    const auto value = record->null_value ? std::nullopt : std::optional(record->value);
    to.add(record->key, value, headers, record->position ? record->position->timestamp_ms : now_ms);
  }
}

/// Builds the batch of an EXPECT or MPUT.
broker::FinishedBatch batch_of(broker::Broker& broker, const protocol::Request& request, broker::Waiter waiter) {
  const std::int64_t now_ms = broker.loop().wall_ms();
  const auto options = request.get<protocol::WriteOptions>();
  storage::BatchBuilder builder;
  if (request.verb == Verb::kMput) {
    add_records(builder, request, now_ms);
  } else {
    builder.add(request.payload, now_ms);
  }
  WALRUS_ASSERT(builder.records() == options.records, "the parser has counted them");
  if (options.producer) builder.set_producer(*options.producer);
  return {.bytes = builder.finish(Offset(0)),
          .conditions = {.records = options.records,
                         .expected_end = options.expected_end,
                         .token = options.token,
                         .producer = options.producer},
          .waiter = std::move(waiter),
          .source = FrontEnd::kText};
}

void count_read(broker::Broker& broker, std::string_view partition, const Result<ReadReply>& reply) {
  if (!reply) return;
  const std::size_t bytes = total_size(reply->body);
  broker.counters().add_traffic(FrontEnd::kText, Direction::kOut, partition, reply->records, bytes);
}

void fetch(broker::Broker& broker, std::string_view partition, protocol::FetchArguments arguments, const ReplyTo& to) {
  auto done = [&broker, name = std::string(partition), arguments, to](const Result<broker::Fetched>& fetched) mutable {
    if (!fetched) return to.refuse(fetched.error());
    if (!fetched->encoded.has_value()) fetched->encoded = read_reply({fetched->from, arguments.bounds}, fetched->read);
    const auto& reply = std::any_cast<const Result<ReadReply>&>(fetched->encoded);
    count_read(broker, name, reply);
    if (!reply || !reply->body.empty() || fetched->read.batches.empty()) return to.send_records(reply);
    // No offset in these batches has a record.
    arguments.from = {.kind = protocol::Position::Kind::kOffset, .value = reply->next.value()};
    fetch(broker, name, arguments, to);
    broker.flush();
  };
  broker.fetch(partition,
               {.arguments = arguments, .on_wait = [to] { to.sink->park(to.slot); }, .done = std::move(done)});
}

/// Builds the reply to a READ.
Result<ReadReply> group_read_reply(protocol::ReadBounds bounds, const cursors::GroupResponse& response) {
  bounds.records = static_cast<std::uint32_t>(response.next - response.first);
  bounds.bytes = limits::kMaxPeerMessageBytes;  // the leader has applied the client's bound
  auto reply = read_reply({response.first, bounds}, {.batches = response.batches, .end = response.end});
  if (reply && reply->next != response.next) return fail(ErrorCode::kCorrupt, "the leader's answer lacks records");
  return reply;
}

void reply_for_group(broker::Broker& broker, std::string_view partition, Verb verb, const protocol::ReadBounds& bounds,
                     const cursors::GroupResponse& response, const ReplyTo& to) {
  if (verb == Verb::kCommit) return to(std::to_string(response.first.value()));
  if (verb != Verb::kRead && verb != Verb::kLease) return to.send({});
  const Result<ReadReply> reply = verb == Verb::kRead ? group_read_reply(bounds, response)
                                                      : lease_reply(response.first, response.attempts, bounds,
                                                                    {.batches = response.batches, .end = response.end});
  count_read(broker, partition, reply);
  to.send_records(reply);
}

/// For READ, COMMIT and the verbs of work queues.
cursors::GroupVerb group_verb_of(const protocol::Request& request, const protocol::GroupArguments& group,
                                 protocol::QueueArguments queue) {
  switch (request.verb) {
    case Verb::kRead:
      return verbs::Read{group.bounds.records, group.bounds.bytes, group.advance};
    case Verb::kCommit:
      return verbs::Commit{Offset(group.position.value)};
    case Verb::kLease:
      return verbs::lease(queue);
    case Verb::kAck:
      return verbs::Ack{std::move(queue.spans)};
    case Verb::kNack:
      return verbs::nack(queue);
    case Verb::kExtend:
      return verbs::extend(queue);
    default:
      if (queue.off) return verbs::EndQueue{};
      return verbs::ConfigureQueue{std::move(queue)};
  }
}

void group(broker::Broker& broker, const protocol::Request& request, const ReplyTo& to) {
  const auto arguments = request.get<protocol::GroupArguments>();
  auto queue = request.get<protocol::QueueArguments>();
  const bool lease = request.verb == Verb::kLease;
  const protocol::ReadBounds bounds = lease ? queue.bounds : arguments.bounds;
  const std::chrono::milliseconds wait(lease ? queue.wait_ms : arguments.wait_ms);
  auto done = [&broker, partition = std::string(request.topic), verb = request.verb, bounds,
               to](const Result<cursors::GroupResponse>& response) {
    if (!response) return to.refuse(response.error());
    reply_for_group(broker, partition, verb, bounds, *response, to);
  };
  cursors::GroupCall call{
      .verb = group_verb_of(request, arguments, std::move(queue)), .group = std::string(request.name), .wait = wait};
  broker.group(request.topic, {.call = std::move(call), .requester = to.sink, .done = std::move(done)});
}

/// Runs `call(owner, partition, done)` on the shard of the partition, and gives the result here, where the client is
/// known.
template <class T>
io::Flow<Result<T>> call_owner(broker::Broker& broker, std::string_view partition, auto call) {
  if (broker.owns(partition)) {
    co_return co_await io::completion<Result<T>>([&](auto done) { call(broker, partition, std::move(done)); });
  }
  co_return co_await broker.directory().call_owner<Result<T>>(
      broker.loop(), partition, [call, name = std::string(partition)](broker::Broker& owner, auto done) {
        call(owner, name, std::move(done));
        owner.flush();
      });
}

io::Flow<Result<cursors::GroupResponse>> call_group(broker::Broker& broker, std::string_view partition,
                                                    cursors::GroupCall call, protocol::Position position = {}) {
  return call_owner<cursors::GroupResponse>(
      broker, partition, [call = std::move(call), position](broker::Broker& owner, std::string_view name, auto done) {
        owner.group(name, {.call = call, .position = position, .requester = nullptr, .done = std::move(done)});
      });
}

TextFlow report_state(broker::Broker& broker, const admin::Call& call, std::string_view partition) {
  const auto ask = [](broker::Broker& owner, std::string_view name, auto done) { owner.state(name, std::move(done)); };
  WALRUS_CO_ASSIGN(leader::PartitionState state, co_await call_owner<leader::PartitionState>(broker, partition, ask));
  std::string& id = state.open.held_back_by;
  if (!id.empty() && !call.may_describe(metadata::Resource::kTransactionalId, id)) id.clear();
  co_return broker.state_texts().json(state.partition, state.open);
}

TextFlow list_groups(broker::Broker& broker, const admin::Call& call, std::string_view partition) {
  WALRUS_CO_ASSIGN(cursors::GroupResponse response, co_await call_group(broker, partition, {.verb = verbs::List{}}));
  std::erase_if(response.groups, [&](const cursors::GroupRow& row) { return !call.may_see_group(row.name); });
  co_return cursors::group_list_json(response.groups);
}

/// SEEK and FORGET, which are audited.
TextFlow move_group(broker::Broker& broker, const admin::Call& call, const protocol::Request& request) {
  const bool seeks = request.verb == Verb::kSeek;
  const protocol::Position position = request.get<protocol::GroupArguments>().position;
  cursors::GroupCall change{.verb = verbs::Forget{}, .group = std::string(request.name)};
  change.of_kafka = request.get<protocol::GroupArguments>().of_kafka;
  WALRUS_CO_TRY(cursors::check_kind(*broker.metadata().view(), change));
  if (seeks) change.verb = verbs::Seek{Offset(position.value)};
  WALRUS_CO_ASSIGN(const cursors::GroupResponse response,
                   call.audited(co_await call_group(broker, request.topic, change, position)));
  co_return seeks ? std::to_string(response.first.value()) : std::string();
}

TextFlow fence(broker::Broker& broker, const protocol::Request& request) {
  WALRUS_CO_ASSIGN(const Offset end, co_await io::completion<Result<Offset>>([&](auto done) {
                     broker.fence(request.topic, request.get<protocol::Token>().value, std::move(done));
                   }));
  co_return std::to_string(end.value());
}

TextFlow register_producer(broker::Broker& broker, const protocol::Request& request) {
  WALRUS_CO_ASSIGN(const ProducerStamp stamp, co_await io::completion<Result<ProducerStamp>>([&](auto done) {
                     broker.register_producer(request.name, request.get<ProducerStamp>(), std::move(done));
                   }));
  co_return fmt::format("{}:{}", stamp.id, stamp.epoch);
}

TextFlow administer_topics(broker::Broker& broker, const admin::Call& call, const protocol::Request& request) {
  if (request.verb == Verb::kPreview) co_return co_await execute_preview(broker, call, request.payload);
  if (request.verb == Verb::kRegister || request.verb == Verb::kCreate) WALRUS_CO_TRY(broker.check_accepting());
  co_return co_await execute_topic_request(call, request, broker.topic_defaults(), broker.loop());
}

TextFlow flow_of(broker::Broker& broker, const admin::Call& call, const protocol::Request& request) {
  if (request.verb == Verb::kState) return report_state(broker, call, request.topic);
  if (request.verb == Verb::kFence) return fence(broker, request);
  if (request.verb == Verb::kProducer) return register_producer(broker, request);
  if (request.verb == Verb::kCursors) return list_groups(broker, call, request.topic);
  if (request.verb == Verb::kSeek || request.verb == Verb::kForget) return move_group(broker, call, request);
  if (admin_area(request.verb) == AdminArea::kUsers) return execute_user_request(call, request);
  if (admin_area(request.verb) == AdminArea::kNodes) return execute_node_request(call, request);
  if (admin_area(request.verb) == AdminArea::kTransactions) {
    return execute_transaction_request(call, request, broker.loop());
  }
  return administer_topics(broker, call, request);
}

void start_flow(broker::Broker& broker, const protocol::Request& request, const ReplyTo& to) {
  admin::Call call = to.sink->admin_call(broker.metadata());
  call.change = change_of(request);
  auto serve = [&broker, call = std::move(call)](const protocol::Request& own) { return flow_of(broker, call, own); };
  // A REVOKE of named ACLs that finds none gets EMPTY, not ERR: released clients repeat it, and stop at an error.
  const bool may_be_empty = request.verb == Verb::kRevoke && !request.payload.empty();
  const auto reply = [to, may_be_empty](const Result<std::string>& text) {
    if (may_be_empty && !text && text.error().code == ErrorCode::kNotFound) {
      return to.send({.kind = Reply::Kind::kEmpty});
    }
    to(text);
  };
  broker.flows().start(with_own_request(request, std::move(serve)), reply);
}

/// Executes all verbs but GET and the writes, whose results go to the sink without a callback.
void execute_with_callback(broker::Broker& broker, const protocol::Request& request, const ReplyTo& to) {
  switch (request.verb) {
    case Verb::kFetch:
      return fetch(broker, request.topic, request.get<protocol::FetchArguments>(), to);
    case Verb::kRead:
    case Verb::kCommit:
    case Verb::kQueue:
    case Verb::kLease:
    case Verb::kAck:
    case Verb::kNack:
    case Verb::kExtend:
      return group(broker, request, to);
    default:
      return start_flow(broker, request, to);
  }
}

}  // namespace

void execute(broker::Broker& broker, const protocol::Request& request, const std::shared_ptr<ReplySink>& sink,
             std::uint64_t slot) {
  if (request.verb == Verb::kGet) return broker.take(request.topic, {sink, slot});
  if (!protocol::is_write(request.verb)) return execute_with_callback(broker, request, {sink, slot});
  broker::Waiter waiter{sink, ReplySink::write_ticket(slot, request.verb != Verb::kPut)};
  if (request.verb == Verb::kPut || request.verb == Verb::kAppend) {
    return broker.append(request.topic, request.payload, std::move(waiter));
  }
  broker.write(request.topic, batch_of(broker, request, std::move(waiter)));
}

}  // namespace walrus::text
