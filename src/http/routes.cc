#include "http/routes.h"

#include "http/handlers/handlers.h"

namespace walrus::http {
namespace {

using access::Action;
using enum Exposure;

/// The handler filters what it shows, or authorizes by what the request asks for.
constexpr Action kLoginOnly = Action::kListTopics;
constexpr std::string_view kTopicParameters =
    "partitions replicas segment_entries fsync retention_ms retention_bytes retention_records max_bytes_per_second "
    "configs";
constexpr std::string_view kTopicChangeParameters =
    "partitions replicas segment_entries fsync retention_ms retention_bytes retention_records max_bytes_per_second "
    "configs dry_run";

constexpr Route kRoutes[] = {
    {"GET", "/healthz", get_health, kProbe, Action::kNone},
    {"GET", "/readyz", get_readiness, kProbe, Action::kNone},
    {"GET", "/metrics", get_metrics, kMetrics, Action::kReadMetrics},
    {"GET", "/", get_file, kPage, Action::kNone},
    {"GET", "/console/{file}", get_file, kPage, Action::kNone},
    {"GET", "/v1/openapi.json", get_file, kPage, Action::kNone},
    {"GET", "/v1/cluster", get_cluster, kStatus, Action::kReadMetrics},
    {"GET", "/v1/history", get_history, kStatus, kLoginOnly, "range topic group kind"},
    {"POST", "/v1/cluster/join-token", get_join_token, kFull, Action::kAlterCluster},
    {"GET", "/v1/nodes", list_nodes, kStatus, Action::kDescribeCluster},
    {"GET", "/v1/nodes/{node}", get_node, kStatus, Action::kDescribeCluster},
    {"DELETE", "/v1/nodes/{node}", remove_node, kFull, Action::kAlterCluster, "lose_data"},
    {"PUT", "/v1/nodes/{node}/drain", set_draining, kFull, Action::kAlterCluster},
    {"DELETE", "/v1/nodes/{node}/drain", set_draining, kFull, Action::kAlterCluster},
    {"GET", "/v1/nodes/{node}/diagnostics", get_diagnostics, kFull, Action::kAlterCluster},
    {"POST", "/v1/nodes/{node}/self-test", run_self_test, kFull, Action::kAlterCluster},
    {"GET", "/v1/nodes/{node}/log-level", get_log_level, kStatus, Action::kDescribeCluster},
    {"PUT", "/v1/nodes/{node}/log-level", set_log_level, kFull, Action::kAlterCluster, "level for"},
    {"DELETE", "/v1/nodes/{node}/log-level", set_log_level, kFull, Action::kAlterCluster},
    {"GET", "/v1/connections", list_connections, kStatus, Action::kDescribeCluster, "q topic sort max"},
    {"DELETE", "/v1/nodes/{node}/connections/{id}", close_connection, kFull, Action::kAlterCluster},
    {"GET", "/v1/defaults", get_defaults, kStatus, Action::kDescribeCluster},
    {"PATCH", "/v1/defaults", alter_defaults, kFull, Action::kAlterClusterConfigs, "configs dry_run"},
    {"GET", "/v1/topics", list_topics, kStatus, kLoginOnly, "q sort skip max"},
    {"GET", "/v1/topics/{topic}", get_topic, kStatus, Action::kDescribeTopic},
    {"PUT", "/v1/topics/{topic}", create_topic, kFull, Action::kEnsureTopic, kTopicParameters},
    {"PATCH", "/v1/topics/{topic}", alter_topic, kFull, kLoginOnly, kTopicChangeParameters},
    {"DELETE", "/v1/topics/{topic}", delete_topic, kFull, Action::kDeleteTopic, "no_backup dry_run"},
    {"POST", "/v1/topics/{topic}/restore", restore_topic, kFull, Action::kAlterCluster,
     "at as with_later_records configs"},
    {"GET", "/v1/topics/{topic}/partitions", list_partitions, kStatus, Action::kDescribeTopic, "skip max"},
    {"GET", "/v1/topics/{topic}/segments", list_segments, kStatus, Action::kDescribeTopic, "partition before max"},
    {"GET", "/v1/topics/{topic}/timeline", get_timeline, kStatus, Action::kDescribeTopic, "partition"},
    {"POST", "/v1/topics/{topic}/trim", trim_partition, kFull, Action::kDeleteRecords,
     "partition before no_backup dry_run"},
    {"POST", "/v1/topics/{topic}/fence", fence_partition, kFull, Action::kWrite, "partition token"},
    {"POST", "/v1/topics/{topic}/recover", recover_partition, kFull, Action::kAlterCluster, "partition lose_data"},
    {"POST", "/v1/topics/{topic}/records", write_records, kFull, Action::kWrite,
     "partition key header expect token producer keep_times repartition", RequestClass::kWrite},
    {"GET", "/v1/topics/{topic}/records", read_records, kFull, Action::kRead,
     "partition from until max bytes wait preview key header contains", RequestClass::kRead},
    {"GET", "/v1/topics/{topic}/records/{offset}", read_value, kFull, Action::kRead, "partition", RequestClass::kRead},
    {"GET", "/v1/topics/{topic}/schemas/{id}", get_schema, kFull, Action::kRead},
    {"POST", "/v1/producers/{producer}", register_producer, kFull, Action::kRegisterProducer},
    {"GET", "/v1/groups", list_groups, kStatus, kLoginOnly, "q topic name merge sort skip max"},
    {"GET", "/v1/groups/{group}", list_topics_of_group, kStatus, kLoginOnly},
    {"DELETE", "/v1/groups/{group}", delete_kafka_group, kFull, kLoginOnly},
    {"GET", "/v1/topics/{topic}/groups/{group}", get_group, kStatus, Action::kDescribeTopic, "kind"},
    {"PUT", "/v1/topics/{topic}/groups/{group}", configure_queue, kFull, Action::kReadInGroup,
     "partition visible tries delay inflight dead"},
    {"DELETE", "/v1/topics/{topic}/groups/{group}", delete_group, kFull, Action::kDeleteCursor, "kind"},
    {"POST", "/v1/topics/{topic}/groups/{group}/seek", seek_group, kFull, Action::kReadInGroup,
     "partition to kind dry_run despite_members"},
    {"POST", "/v1/topics/{topic}/groups/{group}/read", read_in_group, kFull, Action::kReadInGroup,
     "partition max bytes wait commit", RequestClass::kRead},
    {"POST", "/v1/topics/{topic}/groups/{group}/commit", commit_position, kFull, Action::kReadInGroup,
     "partition offset", RequestClass::kCommit},
    {"POST", "/v1/topics/{topic}/groups/{group}/lease", lease_records, kFull, Action::kReadInGroup,
     "partition max bytes wait visible busy", RequestClass::kLease},
    {"POST", "/v1/topics/{topic}/groups/{group}/ack", acknowledge, kFull, Action::kReadInGroup, "partition offsets",
     RequestClass::kCommit},
    {"POST", "/v1/topics/{topic}/groups/{group}/nack", give_up_lease, kFull, Action::kReadInGroup,
     "partition offset try delay", RequestClass::kCommit},
    {"POST", "/v1/topics/{topic}/groups/{group}/extend", extend_lease, kFull, Action::kReadInGroup,
     "partition offset try visible", RequestClass::kLease},
    {"POST", "/v1/topics/{topic}/groups/{group}/redrive", redrive, kFull, Action::kWrite, "offsets"},
    {"GET", "/v1/transactions", list_transactions, kStatus, kLoginOnly, "topic"},
    {"DELETE", "/v1/transactions/{id}", abort_transaction, kFull, Action::kAlterCluster, "serial"},
    {"GET", "/v1/mirrors", list_mirrors, kStatus, Action::kDescribeCluster, "topic"},
    {"GET", "/v1/login", get_login, kStatus, Action::kNone},
    {"POST", "/v1/login", log_in, kStatus, Action::kNone, "user password"},
    {"POST", "/v1/login/oidc", sign_in, kStatus, Action::kNone, "code code_verifier nonce"},
    {"DELETE", "/v1/login", log_out, kStatus, Action::kNone},
    {"GET", "/v1/users", list_users, kStatus, Action::kDescribeCluster},
    {"PUT", "/v1/users/{user}", set_user, kFull, kLoginOnly, "password administrator bytes_per_second"},
    {"DELETE", "/v1/users/{user}", delete_user, kFull, Action::kAlterCluster},
    {"GET", "/v1/acls", list_acls, kStatus, Action::kDescribeCluster},
    {"POST", "/v1/acls", change_acls, kFull, Action::kAlterCluster,
     "user operation resource name prefixed host deny future_user"},
    {"DELETE", "/v1/acls", change_acls, kFull, Action::kAlterCluster,
     "user operation resource name prefixed host deny"},
    {"GET", "/v1/quotas", list_quotas, kStatus, kLoginOnly},
    {"PATCH", "/v1/quotas", set_quota, kFull, Action::kAlterClusterConfigs,
     "user client_id ip producer_byte_rate consumer_byte_rate connection_creation_rate dry_run"},
    {"GET", "/v1/acls/check", check_access, kStatus, Action::kDescribeCluster, "user operation resource name host"},
};

/// With an `exchange`, the names in the path are stored there.
bool fits_pattern(std::string_view pattern, const std::vector<std::string>& segments, Exchange* exchange) {
  if (pattern == "/") return segments.empty();
  for (const std::string& segment : segments) {
    if (pattern.empty()) return false;
    const std::string_view part = pattern.substr(1, pattern.find('/', 1) - 1);
    pattern.remove_prefix(part.size() + 1);
    if (part.starts_with('{') ? segment.empty() : part != segment) return false;
    if (exchange == nullptr || !part.starts_with('{')) continue;
    (part == "{topic}" ? exchange->topic : part == "{node}" ? exchange->node : exchange->name) = segment;
  }
  return pattern.empty();
}

}  // namespace

Match find_route(const std::vector<std::string>& segments, Exchange& exchange) {
  Match match;
  const std::string& method = exchange.request.method;
  for (const Route& route : kRoutes) {
    if (!fits_pattern(route.pattern, segments, nullptr)) continue;
    match.allowed.append(route.method == "GET" ? "GET, HEAD" : route.method).append(", ");
    if (route.method == method || (route.method == "GET" && method == "HEAD")) match.route = &route;
  }
  if (!match.allowed.empty()) match.allowed += "OPTIONS";
  if (match.route != nullptr) fits_pattern(match.route->pattern, segments, &exchange);
  return match;
}

}  // namespace walrus::http
