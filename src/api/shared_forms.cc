#include "api/shared_forms.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

#include "access/authorizer.h"
#include "admin/cluster_defaults.h"
#include "admin/known_configs.h"
#include "admin/topic_configs.h"
#include "admin/users.h"
#include "base/text_encoding.h"
#include "protocol/words.h"
#include "security/scram.h"

namespace walrus::api {
namespace {

using metadata::Acl;
using metadata::Operation;
using metadata::Resource;

const char* state_name(metadata::SegmentState state) {
  switch (state) {
    case metadata::SegmentState::kOpen:
      return "open";
    case metadata::SegmentState::kSealing:
      return "sealing";
    case metadata::SegmentState::kSealed:
      return "sealed";
  }
  return "";
}

Json number_or_null(std::uint64_t number) { return number == 0 ? Json(nullptr) : Json(number); }

}  // namespace

std::string json_text(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

admin::TopicChange change_from(const protocol::TopicOptions& options,
                               const std::map<std::string, std::optional<std::string>>& given_configs) {
  admin::TopicChange change{
      .partitions = options.partitions, .replicas = options.replicas, .aliased = admin::configs_of_aliases(options)};
  if (given_configs.empty()) return change;
  admin::ConfigChange& configs = change.configs.emplace();
  for (const auto& [name, value] : given_configs) {
    if (value) {
      configs.set.emplace(name, *value);
    } else {
      configs.unset.push_back(name);
    }
  }
  return change;
}

admin::NewTopic new_topic(std::string name, const admin::TopicChange& settings) {
  return {.name = std::move(name),
          .partitions = settings.partitions,
          .replicas = settings.replicas,
          .configs = settings.configs ? settings.configs->set : metadata::TopicConfigs(),
          .aliased = settings.aliased,
          .is_native = true};
}

Json settings_json(const metadata::View& view, const metadata::TopicInfo& topic, const admin::TopicDefaults& defaults) {
  const auto unset =
      admin::all_configs(view, {}, topic.replicas_wanted, admin::defaults_of(topic, defaults), topic.inherited);
  Json rows = Json::array();
  for (const admin::TopicConfig& config : admin::all_configs(view, topic, defaults)) {
    const admin::KnownConfig* known = admin::find_config(config.name);
    const bool acts = known != nullptr && known->effect == admin::KnownConfig::Effect::kActs;
    if (!acts && config.is_default) continue;
    const auto by_default = std::ranges::find(unset, config.name, &admin::TopicConfig::name);
    rows.push_back({{"name", config.name},
                    {"value", config.value},
                    {"source", config.source()},
                    {"is_default", config.is_default},
                    {"has_effect", acts},
                    {"default", by_default != unset.end() ? Json(by_default->value) : Json()},
                    {"description", config.help.documentation}});
  }
  return rows;
}

Json cluster_defaults_json(const metadata::View& view, const admin::TopicDefaults& defaults) {
  const metadata::TopicInfo next{
      .replicas_wanted = defaults.replicas, .at_creation = defaults.options(), .inherited = view.cluster_defaults()};
  Json rows = Json::array();
  for (Json& row : settings_json(view, next, defaults)) {
    const admin::KnownConfig* const known = admin::find_config(row["name"].get<std::string>());
    if (known != nullptr && admin::can_be_cluster_wide(known->help.broker_name)) rows.push_back(std::move(row));
  }
  return rows;
}

Json preview_json(const admin::DeletionPreview& preview) {
  Json topics = Json::array();
  for (const admin::DeletionPreview::Topic& topic : preview.topics) {
    Json groups = Json::array();
    for (const auto& [name, unread] : topic.unread) groups.push_back({{"name", name}, {"unread", unread}});
    topics.push_back({{"name", topic.name},
                      {"records", topic.records},
                      {"of_records", topic.of_records},
                      {"uncounted_partitions", topic.uncounted_partitions},
                      {"begins_compaction", topic.begins_compaction},
                      {"groups", std::move(groups)}});
    if (topic.has_more_groups) topics.back()["has_more_groups"] = true;
  }
  Json json = {
      {"topics", std::move(topics)}, {"unlisted_topics", preview.unlisted_topics}, {"has_bucket", preview.has_bucket}};
  if (!preview.backup_warning.empty()) json["backup_warning"] = preview.backup_warning;
  if (preview.before) json["before"] = preview.before->value();
  if (preview.role != admin::TopicRole::kNone) {
    json["role"] = preview.role == admin::TopicRole::kMirrored ? "mirrored" : "dead_letters";
  }
  return json;
}

Json restored_json(std::string_view reply) {
  const std::string_view words = protocol::take_until(reply, '\n');
  Json warnings = Json::array();
  while (!reply.empty()) warnings.push_back(protocol::take_until(reply, '\n'));
  const auto word_after = [words](std::string_view key) {
    std::string_view rest = words.contains(key) ? words.substr(words.find(key) + key.size()) : "";
    return protocol::take_word(rest);
  };
  const auto number_after = [&](std::string_view key) {
    const auto number = protocol::parse_number(word_after(key));
    return number ? Json(*number) : Json();
  };
  return {{"checkpoint", words == "cancelled" ? Json() : Json(words.substr(0, words.find(' ')))},
          {"until", words.contains(" until=") ? Json(word_after(" until=")) : Json()},
          {"partial", words.contains(" partial")},
          {"beyond_retention", words.contains(" beyond-retention")},
          {"prepended", number_after(" prepended=")},
          {"records", number_after(" records=")},
          {"offsets", number_after(" offsets=")},
          {"warnings", std::move(warnings)}};
}

Json options_json(const metadata::TopicInfo& topic) {
  const metadata::TopicOptions& options = topic.options;
  return {{"replicas", topic.replicas_wanted},
          {"segment_entries", number_or_null(topic.segment_entries)},
          {"fsync", options.fsync ? Json(to_string(*options.fsync)) : Json(nullptr)},
          {"retention_ms", number_or_null(options.retention_ms)},
          {"retention_bytes", number_or_null(options.retention_bytes)},
          {"retention_records", number_or_null(options.retention_records)},
          {"max_bytes_per_second", number_or_null(options.max_bytes_per_second)}};
}

Json compaction_json(const metadata::PartitionInfo& partition) {
  const metadata::Cleaning& cleaning = *partition.cleaning;
  std::uint64_t dirty_bytes = 0;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (segment.end > cleaning.clean_end) dirty_bytes += segment.bytes;
  }
  return {{"clean_offset", cleaning.clean_end.value()},
          {"dirty_bytes", dirty_bytes},
          {"cleaner_node", number_or_null(cleaning.pass ? cleaning.pass->cleaner.value() : 0)},
          {"failed_passes", cleaning.failures}};
}

Json segment_json(const metadata::SegmentInfo& segment) {
  auto replicas = Json::array();
  for (const NodeId node : segment.replicas) replicas.push_back(node.value());
  Json json{{"segment_id", segment.number().value()}, {"state", state_name(segment.state)},
            {"base_offset", segment.base.value()},    {"end_offset", nullptr},
            {"leader_node", segment.leader.value()},  {"replicas", std::move(replicas)},
            {"epoch", segment.epoch.value()}};
  if (segment.sealed()) {
    json["end_offset"] = segment.end.value();
    json["bytes"] = segment.bytes;
    json["latest_ms"] = segment.latest_ms == 0 ? Json(nullptr) : Json(segment.latest_ms);
  }
  if (segment.cleaned()) json["cleaned_id"] = segment.id.value();
  if (segment.lost()) json["lost"] = true;
  if (segment.fully_uploaded() || segment.evicted) json["bucket"] = segment.remote() ? "only" : "also";
  return json;
}

Json transactions_json(const admin::TransactionPage& page, std::int64_t now_ms) {
  Json rows = Json::array();
  for (const auto& [id, transaction, begun_ms, shown] : page.transactions) {
    Json partitions = Json::array();
    for (const auto& one : shown) partitions.push_back({{"topic", one->topic->name}, {"partition", one->index}});
    const char* const ending = transaction->outcome == metadata::Outcome::kCommit ? "committing" : "aborting";
    rows.push_back({{"transactional_id", *id->name},
                    {"serial", transaction->serial},
                    {"state", transaction->open() ? "open" : ending},
                    {"age_ms", begun_ms < 0 ? Json() : Json(std::max<std::int64_t>(0, now_ms - begun_ms))},
                    {"timeout_ms", id->timeout_ms},
                    {"partition_count", transaction->partitions.size()},
                    {"partitions", std::move(partitions)}});
  }
  return {{"transactions", std::move(rows)}, {"total", page.total}};
}

std::string user_named(std::string_view user) {
  return lower_case(user) == lower_case(metadata::kAnonymous) ? std::string(metadata::kAnonymous) : std::string(user);
}

Result<Operation> parse_operation(std::string_view word) {
  std::string known;
  for (int number = 2; number <= static_cast<int>(Operation::kIdempotentWrite); ++number) {
    const auto operation = static_cast<Operation>(number);
    if (lower_case(word) == access::word_for(operation)) return operation;
    known.append(known.empty() ? "" : ", ").append(access::word_for(operation));
  }
  return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is none of {}", word, known));
}

std::optional<Resource> resource_named(std::string_view word) {
  for (const Resource resource : {Resource::kTopic, Resource::kGroup, Resource::kCluster, Resource::kTransactionalId}) {
    if (access::word_for(resource) == word) return resource;
  }
  return std::nullopt;
}

bool is_administrator(const metadata::AccessPtr& access, const std::string& user) {
  return access && access->users.contains(user) &&
         access->allows({.user = user, .address = metadata::kAny}, Operation::kAlter, Resource::kCluster,
                        metadata::kClusterName);
}

Json users_json(const metadata::AccessPtr& access, bool requires_login) {
  Json users = Json::array();
  if (access) {
    for (const auto& [name, user] : access->users) {
      Json mechanisms = Json::array();
      for (const auto& [hash, credential] : user.credentials) mechanisms.push_back(security::mechanism_name(hash));
      users.push_back({{"user", name},
                       {"mechanisms", std::move(mechanisms)},
                       {"administrator", is_administrator(access, name)},
                       {"bytes_per_second", user.bytes_per_second}});
    }
  }
  return Json{{"users", std::move(users)}, {"open_to_all", !requires_login && metadata::is_open_to_all(access)}};
}

Json acls_json(const metadata::View& view) {
  Json acls = Json::array();
  for (const Acl& acl : admin::acls_of(view)) {
    acls.push_back({{"user", acl.user},
                    {"host", acl.host},
                    {"operation", access::word_for(acl.operation)},
                    {"resource", access::word_for(acl.resource)},
                    {"prefixed", acl.prefixed},
                    {"name", acl.name},
                    {"deny", acl.deny}});
  }
  return acls;
}

}  // namespace walrus::api
