// The requests of kafka-transactions and similar tools (transactions.h).
#include <array>
#include <functional>
#include <map>
#include <set>

#include "admin/name_pattern.h"
#include "broker/partition_reader.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/handlers/transactions.h"
#include "metadata/await_barrier.h"
#include "transactions/coordinator.h"

namespace walrus::kafka {
namespace {

using metadata::Operation;
using metadata::Resource;

/// Kafka's names of transaction states. In Walrus no transaction is ever in the last two.
constexpr std::array<std::string_view, 8> kTransactionStates = {"Empty",        "Ongoing",          "PrepareCommit",
                                                                "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                                "Dead",         "PrepareEpochFence"};

io::Flow<> abort_in_partition(const Context& context, const Caller& caller,
                              const WriteTxnMarkersRequest::Marker& marker, std::string_view topic,
                              PartitionError& result) {
  const metadata::ViewPtr view = context.metadata.view();
  if (!caller.may(Operation::kClusterAction, Resource::kCluster) &&
      !caller.check(Operation::kAlter, Resource::kCluster)) {
    co_return refuse(result, KafkaError::kClusterAuthorizationFailed, {});
  }
  const metadata::PartitionPtr partition = find_partition(*view, topic, result.index);
  if (!partition) co_return refuse(result, KafkaError::kUnknownTopicOrPartition, {});
  if (marker.commit) co_return refuse(result, KafkaError::kInvalidRequest, {});
  const auto there = view->transactions().partitions.find(partition->id);
  const ProducerId producer(static_cast<std::uint64_t>(marker.producer_id));
  if (!there || there->of(producer).empty() || !there->of(producer).back().open()) co_return;  // nothing to abort
  const metadata::ListedTransaction& open = there->of(producer).back();
  if (std::cmp_not_equal(open.producer.epoch, marker.producer_epoch)) {
    co_return refuse(result, KafkaError::kInvalidProducerEpoch, {});
  }
  const admin::Call call = admin_call(context, caller, "abort the transaction of " + *open.transactional_id);
  const Status aborted = call.audited(co_await context.transactions.abort(open));
  if (!aborted) refuse(result, aborted.error());
}

std::vector<DescribeProducersResponse::Producer> producers_in(const peer::ProducersReply& table, std::int64_t now_ms) {
  std::map<std::uint64_t, std::int64_t> open;
  for (const peer::TransactionRange& range : table.transactions()) {
    if (!range.has_marker()) open[range.producer_id()] = static_cast<std::int64_t>(range.first());
  }
  std::vector<DescribeProducersResponse::Producer> producers;
  for (const peer::ProducerState& state : table.producers()) {
    producers.push_back({.id = static_cast<std::int64_t>(state.id()),
                         .epoch = static_cast<std::int32_t>(state.epoch()),
                         .last_sequence = static_cast<std::int32_t>(sequence_after(state.next(), kSequences - 1)),
                         .last_timestamp_ms = state.has_last_timestamp_ms()
                                                  ? state.last_timestamp_ms()
                                                  : now_ms - static_cast<std::int64_t>(state.silent_ms()),
                         .transaction_start = open.contains(state.id()) ? open[state.id()] : -1});
  }
  std::ranges::sort(producers, {}, &DescribeProducersResponse::Producer::id);
  return producers;
}

void describe_transaction(const Caller& caller, const metadata::View& view,
                          DescribeTransactionsResponse::Transaction& to) {
  if (!caller.check(Operation::kDescribe, Resource::kTransactionalId, to.transactional_id)) {
    return refuse(to, KafkaError::kTransactionalIdAuthorizationFailed, {});
  }
  const auto id = view.transactions().ids.find(to.transactional_id);
  if (!id) {
    return refuse(to, to.transactional_id.empty() ? KafkaError::kInvalidRequest : KafkaError::kTransactionalIdNotFound,
                  {});
  }
  to.state = id->state_name();
  to.timeout_ms = static_cast<std::int32_t>(id->timeout_ms);
  to.start_ms = id->begun_ms;
  to.producer_id = static_cast<std::int64_t>(id->producer.id.value());
  to.producer_epoch = static_cast<std::int16_t>(id->producer.epoch);
  if (id->unfinished.empty()) return;
  std::map<std::string, std::vector<std::int32_t>> by_topic;
  for (const PartitionId listed : id->unfinished.back()->partitions) {
    const metadata::PartitionPtr partition = view.find_partition(listed);
    by_topic[partition->topic->name].push_back(static_cast<std::int32_t>(partition->index));
  }
  for (auto& [name, partitions] : by_topic) {
    if (caller.may(Operation::kDescribe, Resource::kTopic, name)) to.topics.push_back({name, std::move(partitions)});
  }
}

struct TransactionFilter {
  std::set<std::string, std::less<>> states;
  std::set<std::int64_t> producers;
  std::optional<std::int64_t> begun_before_ms = {};
  std::optional<admin::NamePattern> pattern = {};

  bool passes(const metadata::TransactionalId& id) const {
    return (states.empty() || states.contains(id.state_name())) &&
           (producers.empty() || producers.contains(static_cast<std::int64_t>(id.producer.id.value()))) &&
           (!begun_before_ms || id.begun_ms < *begun_before_ms) && (!pattern || pattern->matches(*id.name));
  }
};

/// One partition of one marker of a request.
struct MarkerTarget {
  const WriteTxnMarkersRequest::Marker& marker;
  std::string_view topic;
  PartitionError& result;
};

std::vector<MarkerTarget> targets_of(const WriteTxnMarkersRequest& request, WriteTxnMarkersResponse& response) {
  std::vector<MarkerTarget> targets;
  for (std::size_t i = 0; i < request.markers.size(); ++i) {
    const WriteTxnMarkersRequest::Marker& marker = request.markers[i];
    for (std::size_t topic = 0; topic < marker.topics.size(); ++topic) {
      for (PartitionError& result : response.markers[i].topics[topic].partitions) {
        targets.push_back({marker, marker.topics[topic].name, result});
      }
    }
  }
  return targets;
}

io::Flow<> describe_producers(const Context& context, const Caller& caller, std::string_view topic, std::int32_t index,
                              DescribeProducersResponse::Partition& result) {
  if (!valid_topic(topic)) co_return refuse(result, KafkaError::kInvalidTopic, {});
  const FoundPartition partition = find_partition(caller, Operation::kRead, *context.metadata.view(), topic, index);
  if (!partition) co_return refuse(result, partition.error, {});
  const Result<peer::ProducersReply> table = co_await context.reader.describe_producers(partition.info);
  if (!table) co_return refuse(result, read_error(table.error().code), table.error().message());
  result.producers = producers_in(*table, context.loop.wall_ms());
}

}  // namespace

io::Flow<> handle_write_txn_markers(const Context& context, const Caller& caller, const WriteTxnMarkersRequest& request,
                                    Responder responder) {
  WriteTxnMarkersResponse response;
  for (const WriteTxnMarkersRequest::Marker& marker : request.markers) {
    response.markers.emplace_back(outline_response<WriteTxnMarkersResponse::Marker>(marker)).producer_id =
        marker.producer_id;
  }
  const std::vector<MarkerTarget> targets = targets_of(request, response);
  if (!co_await metadata::await_barrier(context.metadata)) {
    for (const MarkerTarget& target : targets) target.result.error = KafkaError::kNotLeaderOrFollower;
    co_return responder.send(response);
  }
  const auto write = [&](std::size_t i) {
    return abort_in_partition(context, caller, targets[i].marker, targets[i].topic, targets[i].result);
  };
  if (co_await for_each_change(context, caller, targets.size(), Concurrency::kChanges, write)) {
    responder.send(response);
  }
}

io::Flow<> handle_describe_producers(const Context& context, const Caller& caller,
                                     const DescribeProducersRequest& request, Responder responder) {
  auto response = outline_response<DescribeProducersResponse>(request);
  const auto describe = std::bind_front(describe_producers, std::cref(context), std::cref(caller));
  if (co_await for_each_partition(context, caller, request, response, Concurrency::kLookups, describe)) {
    responder.send(response);
  }
}

io::Flow<> handle_describe_transactions(const Context& context, const Caller& caller,
                                        const DescribeTransactionsRequest& request, Responder responder) {
  const Status caught_up = co_await metadata::await_barrier(context.metadata);
  DescribeTransactionsResponse response;
  const auto describe = [&](std::size_t i) {
    auto& transaction = response.transactions.emplace_back();
    transaction.transactional_id = request.transactional_ids[i];
    if (!caught_up) return refuse(transaction, KafkaError::kCoordinatorNotAvailable, {});
    describe_transaction(caller, *context.metadata.view(), transaction);
  };
  if (co_await for_each_item(context, caller, request.transactional_ids.size(), Concurrency::kChanges, describe)) {
    responder.send(response);
  }
}

io::Flow<> handle_list_transactions(const Context& context, const Caller& caller,
                                    const ListTransactionsRequest& request, Responder responder) {
  ListTransactionsResponse response;
  TransactionFilter filter{.states = {request.states.begin(), request.states.end()},
                           .producers = {request.producer_ids.begin(), request.producer_ids.end()}};
  std::ranges::copy_if(filter.states, std::back_inserter(response.unknown_states),
                       [](std::string_view state) { return std::ranges::count(kTransactionStates, state) == 0; });
  if (request.min_duration_ms >= 0) filter.begun_before_ms = context.loop.wall_ms() - request.min_duration_ms;
  if (!request.id_pattern.value_or("").empty()) {
    const auto pattern = admin::NamePattern::compile(*request.id_pattern);
    if (!pattern) co_return responder.send(ListTransactionsResponse{.error = KafkaError::kInvalidRegularExpression});
    filter.pattern = *pattern;
  }
  if (!co_await metadata::await_barrier(context.metadata)) {
    response.error = KafkaError::kCoordinatorLoadInProgress;
    co_return responder.send(response);
  }
  const auto list = [&](std::size_t i) {
    const metadata::ViewPtr view = context.metadata.view();
    for (const auto& [name, id] : view->transactions().ids.stripe(i)) {
      if (transaction_coordinator(*view, *id->name) != context.self) continue;
      if (!caller.may(Operation::kDescribe, Resource::kTransactionalId, *id->name) || !filter.passes(*id)) continue;
      response.transactions.push_back(
          {*id->name, static_cast<std::int64_t>(id->producer.id.value()), std::string(id->state_name())});
    }
  };
  if (co_await for_each_item(context, caller, metadata::TransactionalIds::kStripes, Concurrency::kChanges, list)) {
    responder.send(response);
  }
}

}  // namespace walrus::kafka
