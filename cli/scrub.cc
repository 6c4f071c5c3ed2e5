#include "cli/scrub.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "cli/all_nodes.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/missing_acl.h"
#include "cli/one_off.h"

namespace walrus::cli {
namespace {

constexpr auto kScrubPoll = std::chrono::milliseconds(250);
constexpr auto kBucketOutage = std::chrono::seconds(20);

struct BegunScrub {
  client::Options node;
  nlohmann::json before;  // the node's METRICS before the scrub
};

nlohmann::json value_at(const nlohmann::json& metrics, const char* pointer) {
  const nlohmann::json::json_pointer path(pointer);
  return metrics.is_object() && metrics.contains(path) ? metrics.at(path) : nlohmann::json();
}

std::uint64_t number_at(const nlohmann::json& metrics, const char* pointer) {
  const nlohmann::json value = value_at(metrics, pointer);
  return value.is_number_unsigned() ? value.get<std::uint64_t>() : 0;
}

/// Damage that an earlier scrub has found is not counted again, but it is still among the problems.
bool has_known_damage(const nlohmann::json& metrics) {
  const nlohmann::json problems = value_at(metrics, "/problems");
  return std::ranges::any_of(problems, [](const nlohmann::json& problem) {
    const nlohmann::json kind = value_at(problem, "/kind");
    return kind == "damaged_file" || kind == "unreadable" || kind == "bad_replica";
  });
}

/// What became of the scrub; `clean` is set if it was finished and has found nothing.
std::string await_scrub(const BegunScrub& begun, bool& clean) {
  client::Connection connection(begun.node);
  for (;; std::this_thread::sleep_for(kScrubPoll)) {
    const auto reply = connection.metrics();
    if (!reply) return "it is unknown how far the scrub has come: " + reply.error().text;
    const auto now = nlohmann::json::parse(*reply, nullptr, false);
    if (number_at(now, "/uptime_ms") < number_at(begun.before, "/uptime_ms")) return "a restart has ended the scrub";
    if (value_at(now, "/scrub/running") == true) {
      if (number_at(now, "/metadata_version") > 0) continue;
      return "the scrub waits for a Raft leader before it reads the segments";
    }
    if (value_at(now, "/scrub/finished_ms") == value_at(begun.before, "/scrub/finished_ms")) {
      return "the scrub was stopped";
    }
    const char* const found = "/repair/damage_found";
    const std::uint64_t damaged = number_at(now, found) - number_at(begun.before, found);
    clean = damaged == 0 && !has_known_damage(now);
    const std::string verdict = damaged > 0 ? fmt::format("damaged files: {}; see its log, and `status`", damaged)
                                : clean     ? "no damage"
                                            : "no new damage, but `status` names some that is not repaired";
    return "finished; " + verdict;
  }
}

/// As await_scrub(), for the bucket. One node scrubs it for all, and each knows how far that has come.
std::string await_bucket_scrub(const BegunScrub& begun, bool& clean) {
  client::Connection connection(begun.node);
  for (auto worked = std::chrono::steady_clock::now();; std::this_thread::sleep_for(kScrubPoll)) {
    const auto reply = connection.metrics();
    if (!reply) return "it is unknown how far the scrub has come: " + reply.error().text;
    const auto now = nlohmann::json::parse(*reply, nullptr, false);
    if (value_at(now, "/backup/scrub/running") != true) {
      const char* const found = "/backup/scrub/damaged_uploads";
      clean = number_at(now, found) == number_at(begun.before, found);
      return clean ? "finished; no damage" : "finished; it has found damage, and `status` names what is not repaired";
    }
    const nlohmann::json error = value_at(now, "/backup/error");
    const bool has_leader = value_at(now, "/leader_id").is_number();
    if (has_leader && !error.is_string()) worked = std::chrono::steady_clock::now();
    if (std::chrono::steady_clock::now() - worked < kBucketOutage) continue;
    return "the scrub is held up: " + (error.is_string() ? printable(error.get<std::string>()) : "no Raft leader");
  }
}

}  // namespace

ExitStatus run_scrub(const client::Options& connection, const ScrubOptions& options) {
  const std::vector<NodeReply> replies = ask_all_nodes(connection);
  std::vector<BegunScrub> begun;
  OrderedJson nodes = OrderedJson::array();
  for (const NodeReply& reply : replies) {
    std::string failure = reply.failure;
    const auto address = client::parse_endpoints(reply.address);
    if (failure.empty() && !address) failure = "its address cannot be read";
    if (failure.empty()) {
      const client::Options node = options_for_node(connection, address->front());
      client::Connection to_node(node);
      const auto started = ask(to_node, "SCRUB");
      if (started) begun.push_back({node, nlohmann::json::parse(reply.metrics, nullptr, false)});
      if (!started) failure = started.error().text;
      if (failure == "unknown command") failure = "its version scrubs only by itself";
    }
    if (failure.empty()) continue;
    print_error(fmt::format("{} does not scrub: {}", reply.address, failure));
    nodes.push_back({{"address", reply.address}, {"ok", false}, {"outcome", failure}});
    if (const std::string advice = missing_acl_advice(failure); !advice.empty()) print_error(advice);
  }
  bool all_clean = begun.size() == replies.size();
  for (const BegunScrub& scrub : begun) {
    bool clean = !options.wait;
    const std::string outcome = options.wait ? await_scrub(scrub, clean) : "the scrub has begun";
    const std::uint64_t id = number_at(scrub.before, "/node_id");
    nodes.push_back(
        {{"node_id", id}, {"address", scrub.node.endpoints.front().text()}, {"ok", clean}, {"outcome", outcome}});
    const ExitStatus printed = options.json ? ExitStatus::kOk : print_text(fmt::format("node {}: {}\n", id, outcome));
    if (printed != ExitStatus::kOk) return printed;
    all_clean = all_clean && clean;
  }
  OrderedJson json{{"ok", all_clean}, {"nodes", nodes}};
  ExitStatus printed = ExitStatus::kOk;
  if (!begun.empty() && value_at(begun.back().before, "/backup/scrub").is_object()) {
    bool clean = !options.wait;
    const std::string outcome = options.wait ? await_bucket_scrub(begun.back(), clean) : "the scrub has begun";
    json["ok"] = all_clean = all_clean && clean;
    json["bucket"] = {{"ok", clean}, {"outcome", outcome}};
    if (!options.json) printed = print_text("bucket: " + outcome + "\n");
  }
  if (options.json) printed = print_json(json);
  if (all_clean) return printed;
  return has_reached_any(replies) ? ExitStatus::kRefused : ExitStatus::kUnreachable;
}

}  // namespace walrus::cli
