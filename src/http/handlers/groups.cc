// Shows and manages the groups of a topic: cursors, work queues, and Kafka's consumer groups.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "consumer_groups/membership.h"
#include "cursors/kafka_groups.h"
#include "cursors/positioned_groups.h"
#include "http/handlers/group_list.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"
#include "http/position.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"

namespace walrus::http {
namespace {

namespace verbs = cursors::verbs;

constexpr std::size_t kShownFailures = 100;
constexpr std::size_t kListingsAtOnce = 64;

/// The position of the path's group in one partition, as the partition's leader knows it. The metadata may lag behind.
struct Standing {
  metadata::PartitionPtr partition;
  bool is_kafka = false;
  Offset offset;
  Offset end;
  bool has_offset = true;
  std::uint32_t members = 0;
  bool inactive = false;
};

struct Standings {
  std::vector<Standing> known = {};
  std::vector<Standing> unread = {};           // for each listed partition: the standing of a cursor that is not there
  std::vector<std::uint32_t> unanswered = {};  // partitions whose groups could not be listed
  std::optional<Error> error = {};             // the error of the first unanswered partition
  bool has_twin = false;                       // `known` leaves out a group of the same name and the other kind
};

/// `kafka` selects only Kafka groups (true) or only cursors and queues (false). If it is unset, a cursor or queue hides
/// a Kafka group of the same name.
io::Flow<Standings> find_standings(Exchange& exchange, const Partitions& partitions, std::optional<bool> kafka = {}) {
  Standings found;
  for (std::size_t first = 0; first < partitions.size(); first += kListingsAtOnce) {
    const auto some = Page{.skip = first, .max = kListingsAtOnce}.in(partitions);
    const auto listings = co_await call_groups(exchange, Partitions(some.begin(), some.end()), {.verb = verbs::List{}});
    for (std::size_t i = 0; i < some.size(); ++i) {
      if (!listings[i]) {
        found.unanswered.push_back(some[i]->index);
        if (!found.error) found.error = unanswered_by(*exchange.context.metadata.view(), *some[i], listings[i].error());
        continue;
      }
      for (const cursors::GroupRow& row : listings[i]->groups) {
        if (row.name == metadata::kSharedGroup) {
          found.unread.push_back(
              {.partition = some[i], .offset = some[i]->start(), .end = row.end, .has_offset = false});
        }
        if (row.name != exchange.name) continue;
        found.known.push_back({.partition = some[i],
                               .is_kafka = row.of_kafka,
                               .offset = row.of_kafka ? row.committed : row.offset,
                               .end = row.end,
                               .has_offset = row.has_offset,
                               .members = row.members,
                               .inactive = row.inactive});
      }
    }
  }
  const bool of_kafka = kafka.value_or(std::ranges::all_of(found.known, &Standing::is_kafka));
  const bool has_others = std::erase_if(found.known, [&](const Standing& one) { return one.is_kafka != of_kafka; }) > 0;
  found.has_twin = has_others && !found.known.empty();
  co_return found;
}

/// A cursor arises in a partition at its first use there, and then reads from the start.
std::vector<Standing> with_unread_partitions(const metadata::View& view, const std::string& name, Standings standings) {
  const auto starts_elsewhere = [&](const Standing& one) {
    return one.is_kafka || view.groups(*one.partition)->get(name).of_share_group();
  };
  if (standings.known.empty() || std::ranges::any_of(standings.known, starts_elsewhere)) return standings.known;
  auto known = standings.known.begin();  // both lists are in the order of the partitions
  for (Standing& one : standings.unread) {
    if (known != standings.known.end() && known->partition == one.partition) one = *known++;
  }
  return standings.unread;
}

/// What `kind=` says: whether a group of Kafka clients is meant.
Result<std::optional<bool>> chosen_kind(const Exchange& exchange) {
  WALRUS_ASSIGN(const std::string kind, exchange.parameters.choice("kind", {"cursor", "queue", "kafka"}));
  return exchange.parameters.has("kind") ? std::optional(kind == "kafka") : std::nullopt;
}

/// A Seek or Forget for the group that the standings are of. It names the kind only where that makes a difference.
Result<cursors::GroupCall> call_for(const Exchange& exchange, const Standings& standings, cursors::GroupVerb verb) {
  cursors::GroupCall call{.verb = std::move(verb)};
  if (standings.has_twin && !exchange.parameters.has("kind")) {
    return fail(ErrorCode::kRefused,
                "a cursor and a group of Kafka clients have this name: choose with kind=cursor or kind=kafka");
  }
  if (standings.has_twin) call.of_kafka = standings.known.front().is_kafka;
  WALRUS_TRY(cursors::check_kind(*exchange.context.metadata.view(), call));
  return call;
}

/// The consumer group that a seek moves although it has no standings: one name is one group, in any topic. Null if
/// there is none, or if it would replace a cursor or work queue that has readers.
metadata::ConsumerGroupPtr group_to_extend(const Exchange& exchange, const metadata::TopicInfo& of_topic) {
  const metadata::ViewPtr view = exchange.context.metadata.view();
  metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*view, exchange.name);
  const metadata::TopicPtr topic = view->find_topic(of_topic.id);
  if (!group || !topic || group->type == metadata::GroupType::kShare || exchange.name == metadata::kSharedGroup ||
      !view->has(metadata::Feature::kOneGroupName)) {
    return nullptr;
  }
  for (std::uint32_t index = 0; index < topic->partitions; ++index) {
    if (!view->groups(*view->find_partition(*topic, index))->get(exchange.name).is_unread()) return nullptr;
  }
  return group;
}

/// Each leader refuses for its own partition. Asking first keeps a change from reaching only some of them.
std::uint32_t share_members(const Exchange& exchange, const Partitions& partitions) {
  const metadata::ViewPtr view = exchange.context.metadata.view();
  for (const metadata::PartitionPtr& partition : partitions) {
    if (const std::uint32_t members = cursors::share_members(*view, *partition, exchange.name)) return members;
  }
  return 0;
}

std::unexpected<Error> no_such_group() { return fail(ErrorCode::kNotFound, "the topic has no group of this name"); }

/// The group's row. For a group of Kafka clients it includes the state, which is derived from the stored members.
/// A share group has no work queues until its members first fetch.
bool is_new_share_group(const Exchange& exchange, const metadata::TopicInfo& topic) {
  const auto group = metadata::find_consumer_group(*exchange.context.metadata.view(), exchange.name);
  return group && group->type == metadata::GroupType::kShare && group->members > 0 && group->subscribes_to(topic.id);
}

Json members_json(const metadata::View& view, const std::string& name, std::string_view topic) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, name);
  Json rows = Json::array();
  if (!group) return rows;
  for (auto& member : consumer_groups::Membership(*group, {}).summarize(view)) {
    rows.push_back({{"id", member.id},
                    {"client_id", member.client_id},
                    {"host", member.client_host},
                    {"partitions", member.partitions[std::string(topic)]}});
  }
  return rows;
}

void add_queue(Json& to, std::uint32_t partition, const metadata::QueueInfo& queue,
               const metadata::QueueSettings& settings) {
  to["settings"] = {{"visible", settings.lease_ms},
                    {"tries", settings.max_attempts},
                    {"delay", settings.retry_delay_ms},
                    {"inflight", settings.in_flight},
                    {"dead", settings.dead_topic}};
  if (!to.contains("failures")) to["failures"] = Json::array();
  for (const metadata::QueueFailure& failure : queue.failures) {
    if (to["failures"].size() == kShownFailures) break;
    to["failures"].push_back({{"partition", partition},
                              {"offset", failure.offset.value()},
                              {"attempts", failure.attempts},
                              {"due_ms", failure.due_ms}});
  }
}

/// The part of a group's JSON that comes from its partitions. Sets kind and lag of `group`.
Json standings_json(const metadata::View& view, const std::vector<Standing>& standings, stats::GroupFigures& group) {
  Json json{{"partitions", Json::array()}};
  for (const Standing& one : standings) {
    const auto queue = one.is_kafka ? nullptr : view.groups(*one.partition)->get(group.name()).queue;
    if (queue) {
      add_queue(json, one.partition->index, *queue,
                metadata::effective_settings(view, group.topic(), group.name(), queue->settings));
    }
    if (queue || one.is_kafka) group.set_kind(queue ? stats::GroupFigures::QUEUE : stats::GroupFigures::KAFKA);
    const std::uint64_t lag = metadata::lag_of({.offset = one.offset, .queue = queue}, one.partition->start(), one.end);
    group.set_lag_records(group.lag_records() + lag);
    json["partitions"].push_back({{"partition", one.partition->index},
                                  {"offset", one.offset.value()},
                                  {"end", one.end.value()},
                                  {"lag_records", lag}});
    if (one.has_offset) continue;
    json["partitions"].back()["has_offset"] = false;
    group.set_partitions_without_offset(group.partitions_without_offset() + 1);
  }
  return json;
}

Partitions partitions_of(const std::vector<Standing>& standings) {
  Partitions partitions(standings.size());
  std::ranges::transform(standings, partitions.begin(), &Standing::partition);
  return partitions;
}

/// The offset that the position spells out for the partition.
std::optional<Offset> spelled_offset(const TopicPosition& position, std::uint32_t partition) {
  if (const auto named = position.cursor.find(partition); named != position.cursor.end()) return named->second;
  const bool is_offset = position.in_each && position.in_each->kind == protocol::Position::Kind::kOffset;
  return is_offset ? std::optional(Offset(position.in_each->value)) : std::nullopt;
}

Handled respond_to_change(Exchange& exchange, const Partitions& partitions, cursors::GroupCall call) {
  WALRUS_CO_ASSIGN(const GroupResults results, co_await change_groups(exchange, partitions, std::move(call)));
  PartitionOutcomes outcomes;
  for (std::size_t i = 0; i < results.size(); ++i) outcomes.add(partitions[i]->index, results[i]);
  co_return outcomes.status() ? no_content() : outcomes.response(Json::object());
}

}  // namespace

Handled list_topics_of_group(Exchange& exchange) {
  const admin::Call call = exchange.call();
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await admin::current_view(call, access::Action::kListTopics));
  const metadata::ConsumerGroupPtr of_kafka = metadata::find_consumer_group(*view, exchange.name);
  std::set<std::string> topics;
  for (const auto& [name, partition] : view->partitions()) {
    const bool is_read = view->groups(*partition)->contains(exchange.name) ||
                         (of_kafka && std::ranges::binary_search(*of_kafka->topics, partition->id));
    if (is_read && exchange.viewer().sees(partition->topic->name)) topics.insert(partition->topic->name);
  }
  if (!call.may_see_group(exchange.name) || (topics.empty() && !of_kafka)) {
    co_return fail(ErrorCode::kNotFound, "there is no group of this name");
  }
  co_return json_response({{"name", exchange.name}, {"topics", topics}, {"is_kafka", of_kafka != nullptr}});
}

Handled delete_kafka_group(Exchange& exchange) {
  const admin::Call call = exchange.call();
  const auto authorize = [call, name = exchange.name] {
    return call.authorizer->check(*call.caller, metadata::Operation::kDelete, metadata::Resource::kGroup, name);
  };
  const auto plan = [authorize, name = exchange.name](const metadata::View& view) -> Result<metadata::Command> {
    WALRUS_TRY(authorize());
    const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, name);
    if (!group) return fail(ErrorCode::kNotFound, "no group of Kafka clients has this name");
    for (const auto& [partition_name, partition] : view.partitions()) {
      if (group->members > 0 || !view.groups(*partition)->get(name).of_share_group()) continue;
      return fail(ErrorCode::kRefused, "the share group has work queues: delete it in its topics first");
    }
    metadata::Command command;
    metadata::CommitOffsets::Change& change = *command.mutable_commit_offsets()->add_changes();
    change.set_group(name);
    change.set_epoch(group->epoch.value());
    change.set_if_empty(true);
    change.set_forget(true);
    return command;
  };
  WALRUS_CO_ASSIGN(const metadata::ViewPtr current, co_await admin::current_view(call, access::Action::kListTopics));
  cursors::PositionedGroups all_positioned = co_await cursors::find_positioned_groups(exchange.context.loop, current);
  const Partitions positioned = std::move(all_positioned[exchange.name]);
  if (positioned.empty() || !authorize() || metadata::find_consumer_group(*current, exchange.name)) {
    WALRUS_CO_TRY(co_await exchange.context.changes.run(
        admin::change_cluster(call, access::Action::kListTopics, {}, plan, admin::OnConflict::kPlanAgain)));
  }
  if (positioned.empty()) co_return no_content();
  co_return co_await respond_to_change(exchange, positioned, {.verb = verbs::Forget{}});
}

Handled get_group(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::optional<bool> kind, chosen_kind(exchange));
  WALRUS_CO_ASSIGN(const Partitions partitions, co_await chosen_partitions(exchange));
  const Standings standings = co_await find_standings(exchange, partitions, kind);
  if (standings.known.empty() && !is_new_share_group(exchange, *partitions.front()->topic)) {
    co_return standings.error ? fail(*standings.error) : no_such_group();
  }
  const stats::ClusterFiguresPtr figures = co_await cluster_figures(exchange);
  const metadata::ViewPtr view = exchange.context.metadata.view();
  stats::GroupFigures group;
  group.set_topic(exchange.topic);
  group.set_name(exchange.name);
  if (standings.known.empty()) group.set_kind(stats::GroupFigures::QUEUE);
  const Json details = standings_json(*view, with_unread_partitions(*view, exchange.name, standings), group);
  if (!exchange.viewer().sees(group)) co_return no_such_group();
  for (const stats::GroupFigures& sampled : figures->groups) {
    if (sampled.topic() != group.topic() || sampled.name() != group.name() || sampled.kind() != group.kind()) continue;
    const stats::GroupFigures current = std::exchange(group, sampled);
    group.set_lag_records(current.lag_records());
    group.set_partitions_without_offset(current.partitions_without_offset());
    if (current.lag_records() == 0) group.set_lag_seconds(0);
  }
  group.set_inactive(!standings.known.empty() && std::ranges::all_of(standings.known, &Standing::inactive));
  Json json = group_json(*view, group);
  json.update(details);
  json["unanswered_partitions"] = standings.unanswered;
  if (standings.has_twin) json["has_twin"] = true;
  if (group.kind() == stats::GroupFigures::KAFKA || json.contains("members")) {
    json["assignments"] = members_json(*view, exchange.name, exchange.topic);
  }
  co_return json_response(json);
}

Handled configure_queue(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::string text, exchange.parameters.as_options("visible tries delay inflight dead"));
  WALRUS_CO_ASSIGN(protocol::QueueArguments arguments, protocol::parse_queue_arguments(text));
  arguments.user = std::make_shared<const Principal>(exchange.caller->principal());
  if (const std::string dead = arguments.dead_topic.value_or(""); !dead.empty()) {
    WALRUS_CO_TRY(exchange.call().authorize(access::Action::kWriteDeadLetters, dead));
  }
  WALRUS_CO_ASSIGN(const Partitions partitions, co_await chosen_partitions(exchange));
  co_return co_await respond_to_change(exchange, partitions, {.verb = verbs::ConfigureQueue{arguments}});
}

Handled delete_group(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const Partitions partitions, co_await chosen_partitions(exchange));
  WALRUS_CO_ASSIGN(const std::optional<bool> kind, chosen_kind(exchange));
  const Standings standings = co_await find_standings(exchange, partitions, kind);
  if (standings.error) co_return fail(*standings.error);
  if (standings.known.empty()) co_return no_such_group();
  if (const std::uint32_t members = share_members(exchange, partitions); members > 0) {
    co_return fail(cursors::has_members(exchange.name, members));
  }
  WALRUS_CO_ASSIGN(cursors::GroupCall call, call_for(exchange, standings, verbs::Forget{}));
  co_return co_await respond_to_change(exchange, partitions_of(standings.known), std::move(call));
}

Handled seek_group(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const bool dry_run, exchange.parameters.flag("dry_run"));
  WALRUS_CO_ASSIGN(const bool despite_members, exchange.parameters.flag("despite_members"));
  if (despite_members && !dry_run) co_return fail(ErrorCode::kInvalidArgument, "despite_members needs dry_run");
  WALRUS_CO_ASSIGN(Partitions partitions, co_await chosen_partitions(exchange));
  WALRUS_CO_ASSIGN(const std::string to_text, exchange.parameters.required("to"));
  WALRUS_CO_ASSIGN(const TopicPosition position, parse_topic_position("to", to_text));
  const bool names_partitions = !position.cursor.empty();
  std::erase_if(partitions, [&](const auto& one) { return names_partitions && !position.cursor.contains(one->index); });
  if (partitions.empty()) co_return fail(ErrorCode::kInvalidArgument, "to has no offset for any of the partitions");
  WALRUS_CO_ASSIGN(const std::optional<bool> kind, chosen_kind(exchange));
  const Standings standings = co_await find_standings(exchange, partitions, kind);
  if (standings.error) co_return fail(*standings.error);
  const bool is_kafka = !standings.known.empty() && standings.known.front().is_kafka;
  const metadata::ConsumerGroupPtr extended =
      !is_kafka && kind.value_or(true) ? group_to_extend(exchange, *partitions.front()->topic) : nullptr;
  if (kind && standings.known.empty() && !extended) co_return no_such_group();
  WALRUS_CO_ASSIGN(cursors::GroupCall call, call_for(exchange, standings, verbs::Seek{}));
  std::uint32_t members = share_members(exchange, partitions);
  if (members > 0 && !dry_run) co_return fail(cursors::has_members(exchange.name, members));
  if (extended) {
    call.of_kafka = true;
    members = extended->members;
  } else if (is_kafka) {
    // A Kafka group gets no offsets in partitions that its consumers have left out, unless they are named.
    if (names_partitions && exchange.context.metadata.view()->has(metadata::Feature::kOneGroupName)) {
      call.of_kafka = true;
    } else {
      partitions = partitions_of(standings.known);
    }
    members = standings.known.front().members;
  }
  if (dry_run && members > 0 && !despite_members) co_return fail(cursors::has_members(exchange.name, members));
  WALRUS_CO_ASSIGN(const std::vector<Offset> targets, co_await resolve_parameter(exchange, partitions, "to"));
  std::vector<Result<cursors::GroupResponse>> results(partitions.size());
  if (!dry_run) {
    WALRUS_CO_ASSIGN(results, co_await change_groups(exchange, partitions, call, targets));
  }
  PartitionOutcomes outcomes;
  std::uint64_t again = 0;
  std::uint64_t skipped = 0;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const auto standing = std::ranges::find(standings.known, partitions[i], &Standing::partition);
    const Offset from =
        std::max(standing != standings.known.end() ? standing->offset : Offset(), partitions[i]->start());
    const Offset to = std::max(targets[i], partitions[i]->start());
    if (results[i]) (to < from ? again : skipped) += std::max(from, to) - std::min(from, to);
    Json row{{"from", from.value()}, {"to", to.value()}};
    const Offset asked = spelled_offset(position, partitions[i]->index).value_or(to);
    if (asked < to) row["asked"] = asked.value();
    outcomes.add(partitions[i]->index, results[i], row);
  }
  Json json{{"again", again}, {"skipped", skipped}};
  if (standings.known.empty()) json["creates"] = true;
  if (dry_run && members > 0) json["members"] = members;
  co_return outcomes.response(std::move(json));
}

}  // namespace walrus::http
