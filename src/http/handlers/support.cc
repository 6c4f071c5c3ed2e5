#include "http/handlers/support.h"

#include <fmt/core.h>

#include <utility>

#include "base/limits.h"
#include "broker/broker.h"
#include "broker/deletion_preview.h"
#include "metadata/await_barrier.h"
#include "metadata/state/nodes/health.h"
#include "protocol/name_word.h"
#include "protocol/words.h"

namespace walrus::http {
namespace {

using Found = broker::PartitionReader::Found;

constexpr std::size_t kPageRows = 100;
constexpr std::size_t kMaxPageRows = 1'000;

io::Flow<Result<Offset>> offset_in(io::Flow<Result<Found>> search) {
  WALRUS_CO_ASSIGN(const Found found, co_await search);
  co_return found.offset;
}

Offset offset_at(const metadata::PartitionInfo& partition, const TopicPosition& position, Offset end) {
  using Kind = protocol::Position::Kind;
  const Offset start = partition.readable_start();
  if (position.before_end) return std::max(start, Offset(end.value() - std::min(end.value(), *position.before_end)));
  if (const auto given = position.cursor.find(partition.index); given != position.cursor.end()) return given->second;
  if (!position.in_each || position.in_each->kind == Kind::kEarliest) return start;
  return position.in_each->kind == Kind::kLatest ? end : Offset(position.in_each->value);
}

/// All that the calls need, so that they can outlive their request.
struct GroupCalls {
  std::string group;
  Partitions partitions;
  cursors::GroupCall call;
  std::vector<Offset> offsets;
  std::shared_ptr<const cursors::Requester> requester;
};

GroupCalls group_calls_of(Exchange& exchange, const Partitions& partitions, cursors::GroupCall call,
                          std::vector<Offset> offsets) {
  if (!call.is<cursors::verbs::List>()) call.group = exchange.name;
  return {exchange.name, partitions, std::move(call), std::move(offsets), exchange.channel.requester()};
}

io::Flow<GroupResults> send_group_calls(Context& context, GroupCalls calls) {
  co_return co_await io::gather<Result<cursors::GroupResponse>>(calls.partitions.size(), [&](std::size_t i, auto done) {
    if (!protocol::can_be_named(calls.group)) {
      return done(fail(ErrorCode::kInvalidArgument,
                       fmt::format("a group is named by 1 to {} bytes of UTF-8", protocol::kMaxEscapedNameBytes)));
    }
    broker::GroupRequest request{
        .call = calls.call, .requester = calls.requester, .done = io::on_loop(context.loop, done)};
    if (!calls.offsets.empty()) request.call.set_position(calls.offsets[i]);
    const metadata::PartitionPtr& partition = calls.partitions[i];
    context.shards.post_to_owner(partition->name,
                                 [partition, request = std::move(request)](broker::Broker& broker) mutable {
                                   broker.group(partition->name, std::move(request));
                                   broker.flush();
                                 });
  });
}

io::Flow<Result<GroupResults>> send_and_audit(Context& context, GroupCalls calls, admin::Call audited) {
  GroupResults results = co_await send_group_calls(context, calls);
  PartitionOutcomes outcomes;
  for (std::size_t i = 0; i < results.size(); ++i) outcomes.add(calls.partitions[i]->index, results[i]);
  audited.audit(outcomes.status());
  co_return results;
}

}  // namespace

io::Flow<Result<metadata::TopicPtr>> find_topic(Exchange& exchange, std::string name) {
  if (exchange.context.metadata.view()->version() == 0) co_return fail(ErrorCode::kRaftNotInitialized);
  const Result<metadata::TopicPtr> topic = co_await metadata::find_or_catch_up(
      exchange.context.metadata, [&](const metadata::View& view) { return view.find_topic(name); });
  if (!topic) co_return fail(ErrorCode::kUnavailable, "this node knows no such topic, and cannot ask the others");
  if (*topic == nullptr) co_return fail(ErrorCode::kTopicNotFound, name);
  co_return *topic;
}

io::Flow<Result<Partitions>> chosen_partitions(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const metadata::TopicPtr topic, co_await find_topic(exchange, exchange.topic));
  WALRUS_CO_ASSIGN(const std::uint64_t first, exchange.parameters.number("partition", 0, topic->partitions - 1, 0));
  const std::uint64_t end = exchange.parameters.has("partition") ? first + 1 : topic->partitions;
  const metadata::ViewPtr view = exchange.context.metadata.view();
  Partitions partitions;
  for (auto index = static_cast<std::uint32_t>(first); index < end; ++index) {
    partitions.push_back(view->find_partition(*topic, index));
    if (!partitions.back()) co_return fail(ErrorCode::kTopicNotFound, exchange.topic);
  }
  co_return partitions;
}

io::Flow<Result<metadata::PartitionPtr>> chosen_partition(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Partitions partitions, co_await chosen_partitions(exchange));
  if (partitions.size() == 1) co_return partitions.front();
  co_return fail(ErrorCode::kInvalidArgument,
                 fmt::format("the topic has {} partitions; choose one with partition=", partitions.size()));
}

Result<NodeId> node_in_path(const Exchange& exchange) {
  WALRUS_ASSIGN(const std::uint64_t id,
                protocol::number_of({.name = "the node", .value = exchange.node}, 1, UINT32_MAX));
  return NodeId(id);
}

Result<NodeId> known_node_in_path(const Exchange& exchange) {
  WALRUS_ASSIGN(const NodeId node, node_in_path(exchange));
  if (node == exchange.context.self || exchange.context.metadata.view()->find_node(node) != nullptr) return node;
  return fail(ErrorCode::kNotFound, fmt::format("there is no node {}", node));
}

io::Flow<stats::ClusterFiguresPtr> cluster_figures(Exchange& exchange) {
  co_return co_await io::completion<stats::ClusterFiguresPtr>([&](auto done) { exchange.context.stats.figures(done); });
}

io::Flow<Result<metadata::ViewPtr>> described_cluster(Exchange& exchange) {
  return admin::current_view(exchange.call(), access::Action::kDescribeCluster);
}

Result<admin::Call> call_or_dry_run(Exchange& exchange) {
  WALRUS_ASSIGN(const bool dry_run, exchange.parameters.flag("dry_run"));
  return dry_run ? broker::dry_run_of(exchange.call()) : exchange.call();
}

Handled preview_response(Exchange& exchange, admin::Call dry_run) {
  WALRUS_CO_ASSIGN(const admin::DeletionPreview preview,
                   co_await broker::preview_planned(exchange.context.reader, dry_run, exchange.context.loop));
  co_return json_response(api::preview_json(preview));
}

Handled changed_by(Exchange& exchange, io::Flow<Status> change) {
  WALRUS_CO_TRY(co_await exchange.context.changes.run(std::move(change)));
  co_return no_content();
}

io::Flow<std::vector<Result<Offset>>> find_ends(Exchange& exchange, const Partitions& partitions, Isolation isolation) {
  co_return co_await io::when_all<Result<Offset>>(partitions.size(), [&](std::size_t i) {
    return offset_in(exchange.context.reader.find_end(partitions[i]->name, isolation));
  });
}

io::Flow<Result<std::vector<Offset>>> resolve(Exchange& exchange, const Partitions& partitions,
                                              const TopicPosition& position, const std::vector<Offset>& ends) {
  using Kind = protocol::Position::Kind;
  if (position.in_each && position.in_each->kind == Kind::kOffset && partitions.size() > 1) {
    co_return fail(
        ErrorCode::kInvalidArgument,
        "an offset belongs to one partition: choose a partition, or give an offset for each, as in 0:12,1:40");
  }
  if (!position.cursor.empty() && position.cursor.rbegin()->first >= partitions.front()->topic->partitions) {
    co_return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the cursor names partition {}, which the topic does not have", position.cursor.rbegin()->first));
  }
  if (position.in_each && position.in_each->kind == Kind::kTime) {
    const auto time_ms = static_cast<std::int64_t>(position.in_each->value);
    co_return all_or_first_error(co_await io::when_all<Result<Offset>>(partitions.size(), [&](std::size_t i) {
      return offset_in(exchange.context.reader.find_time(partitions[i]->name, time_ms));
    }));
  }
  std::vector<Offset> offsets(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) offsets[i] = offset_at(*partitions[i], position, ends[i]);
  co_return offsets;
}

Error unanswered_by(const metadata::View& view, const metadata::PartitionInfo& partition, Error error) {
  using enum ErrorCode;
  if (error.code != kNotLeader && error.code != kUnavailable && error.code != kTimedOut &&
      error.code != kOutcomeUnknown) {
    return error;
  }
  std::string cause = error.detail.empty() ? "its leader has not answered" : error.detail;
  if (!metadata::is_available(view, partition)) {
    std::string down;
    for (const NodeId node : partition.last().replicas) {
      if (!view.is_up(node)) down += fmt::format("{}node {}", down.empty() ? "" : " and ", node);
    }
    cause = partition.last().replicas.size() == 1 ? fmt::format("its only replica is on {}, which is down", down)
                                                  : fmt::format("its replicas on {} are down", down);
  }
  return {kUnavailable, fmt::format("partition {} of {}: {}", partition.index, partition.topic->name, cause)};
}

io::Flow<Result<std::vector<Offset>>> resolve_parameter(Exchange& exchange, const Partitions& partitions,
                                                        std::string name) {
  WALRUS_CO_ASSIGN(const std::string text, exchange.parameters.required(name));
  WALRUS_CO_ASSIGN(const TopicPosition position, parse_topic_position(name, text));
  for (const metadata::PartitionPtr& partition : partitions) {
    if (position.cursor.empty() || position.cursor.contains(partition->index)) continue;
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("{} has no offset for partition {}", name, partition->index));
  }
  const std::vector<Result<Offset>> found = co_await find_ends(exchange, partitions, Isolation::kReadUncommitted);
  std::vector<Offset> ends;
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (!found[i]) co_return fail(unanswered_by(*exchange.context.metadata.view(), *partitions[i], found[i].error()));
    ends.push_back(*found[i]);
  }
  WALRUS_CO_ASSIGN(std::vector<Offset> offsets, co_await resolve(exchange, partitions, position, ends));
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    const bool is_time = position.in_each && position.in_each->kind == protocol::Position::Kind::kTime;
    if (offsets[i] <= ends[i] || is_time) continue;
    co_return fail(ErrorCode::kOffsetOutOfRange, fmt::format("partition {} ends at {}", partitions[i]->index, ends[i]));
  }
  co_return offsets;
}

io::Flow<GroupResults> call_groups(Exchange& exchange, const Partitions& partitions, cursors::GroupCall call,
                                   std::vector<Offset> offsets) {
  return send_group_calls(exchange.context, group_calls_of(exchange, partitions, std::move(call), std::move(offsets)));
}

io::Flow<Result<GroupResults>> change_groups(Exchange& exchange, const Partitions& partitions, cursors::GroupCall call,
                                             std::vector<Offset> offsets) {
  GroupCalls calls = group_calls_of(exchange, partitions, std::move(call), std::move(offsets));
  co_return co_await exchange.context.changes.run(send_and_audit(exchange.context, std::move(calls), exchange.call()));
}

Result<Response> PartitionOutcomes::response(Json body) const {
  if (!errors_.empty() &&
      std::cmp_equal(std::ranges::count(errors_, errors_.front().code, &Error::code), rows_.size())) {
    return fail(errors_.front());
  }
  body["partitions"] = rows_;
  return json_response(body, errors_.empty() ? 200 : 207);
}

Result<Page> Page::of(const Parameters& parameters) {
  WALRUS_ASSIGN(const std::uint64_t skip, parameters.number("skip", 0, UINT32_MAX, 0));
  WALRUS_ASSIGN(const std::uint64_t max, parameters.number("max", 1, kMaxPageRows, kPageRows));
  return Page{.skip = skip, .max = max};
}

}  // namespace walrus::http
