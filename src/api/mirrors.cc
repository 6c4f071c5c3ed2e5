#include "api/mirrors.h"

#include <nlohmann/json.hpp>

#include <string>
#include <utility>

namespace walrus::api {
namespace {

Json mirror_row(const std::string& name, std::string_view state, const admin::MirrorLag& lag,
                const std::string& problem) {
  return {{"name", name},
          {"state", state},
          {"partitions", lag.partitions},
          {"partitions_stopped", lag.stopped},
          {"lag_records", lag.records},
          {"lag_seconds", lag.seconds},
          {"skipped_records", lag.skipped},
          {"problem", problem}};
}

}  // namespace

Json mirror_summary_json(const admin::MirrorSummary& summary) {
  return mirror_row(summary.name, summary.state(), summary.lag, summary.finding());
}

Json mirrors_json(const std::vector<admin::MirrorStatus>& mirrors) {
  Json all = Json::array();
  for (const admin::MirrorStatus& mirror : mirrors) {
    const metadata::MirrorConfig& config = mirror.config;
    Json json = mirror_summary_json(mirror.summary);
    json["settings"] = {{"source", std::vector(config.servers().begin(), config.servers().end())},
                        {"credentials", config.credentials()},
                        {"topics", config.topics()},
                        {"exclude", config.excluded()},
                        {"groups", config.groups()},
                        {"keep_deleted", config.keeps_deleted()},
                        {"bytes_per_second", config.bytes_per_second()},
                        {"refresh_ms", config.refresh_ms()}};
    json["notices"] = Json::array();
    for (const metadata::MirrorNotice& notice : mirror.notices) {
      json["notices"].push_back(
          {{"topic", notice.topic()}, {"text", notice.text()}, {"is_problem", notice.is_problem()}});
    }
    json["topic_count"] = mirror.topic_count;
    json["topics"] = Json::array();
    for (const admin::MirroredTopic& topic : mirror.topics) {
      const std::string_view state = config.paused() && topic.lag.stopped == 0 ? "paused" : topic.lag.state();
      json["topics"].push_back(mirror_row(topic.name, state, topic.lag, topic.problem));
    }
    all.push_back(std::move(json));
  }
  return {{"mirrors", std::move(all)}};
}

}  // namespace walrus::api
