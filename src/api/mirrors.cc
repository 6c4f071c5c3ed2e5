#include "api/mirrors.h"

#include <nlohmann/json.hpp>

#include <string>
#include <utility>
#include <vector>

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

Json partitions_json(const std::vector<admin::MirroredPartition>& partitions, bool paused) {
  Json all = Json::array();
  for (const auto& [start, progress, lag] : partitions) {
    all.push_back({{"partition", all.size()},
                   {"state", paused && lag.stopped == 0 ? "paused" : lag.state()},
                   {"start_offset", start.value()},
                   {"end_offset", progress->end()},
                   {"source_start_offset", progress->source_start()},
                   {"source_end_offset", progress->source_end()},
                   {"lag_records", lag.records},
                   {"lag_seconds", lag.seconds},
                   {"problem", progress->problem()}});
  }
  return all;
}

Json reversals_json(const std::vector<metadata::PromotionPtr>& records) {
  Json all = Json::array();
  for (const metadata::PromotionPtr& record : records) {
    Json partitions = Json::array();
    for (const metadata::Reversal::Partition& one : record->reversal().partitions()) {
      partitions.push_back({{"cut", one.cut()},
                            {"former_end", one.former_end()},
                            {"set_aside_start", one.set_aside_start()},
                            {"copied_anew", one.copied_anew()}});
    }
    all.push_back({{"topic", record->reversal().name()},
                   {"mirror", record->mirror()},
                   {"source_cluster", record->source_cluster()},
                   {"time_ms", record->time_ms()},
                   {"set_aside_topic", record->reversal().set_aside_name()},
                   {"partitions", std::move(partitions)}});
  }
  return all;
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
                        {"refresh_ms", config.refresh_ms()},
                        {"start_at_ms", config.start_ms()},
                        {"acls", config.acl_users()}};
    json["notices"] = Json::array();
    for (const metadata::MirrorNotice& notice : mirror.notices) {
      json["notices"].push_back(
          {{"topic", notice.topic()}, {"text", notice.text()}, {"is_problem", notice.is_problem()}});
    }
    json["topic_count"] = mirror.topic_count;
    json["group_count"] = mirror.group_count;
    json["topics"] = Json::array();
    for (const admin::MirroredTopic& topic : mirror.topics) {
      const std::string_view state = config.paused() && topic.lag.stopped == 0 ? "paused" : topic.lag.state();
      json["topics"].push_back(mirror_row(topic.name, state, topic.lag, topic.problem));
      if (topic.partitions.empty()) continue;
      json["topics"].back()["offsets"] = partitions_json(topic.partitions, config.paused());
    }
    all.push_back(std::move(json));
  }
  return {{"mirrors", std::move(all)}};
}

Json verify_report_json(const admin::VerifyReport& report) {
  return {{"complete", report.differences.empty()},
          {"topics", report.topics},
          {"partitions", report.partitions},
          {"groups", report.groups},
          {"records", report.records},
          {"differences", report.differences},
          {"warnings", report.warnings},
          {"not_copied", report.not_copied}};
}

Json promoted_json(const admin::Promoted& promoted) {
  const metadata::PromotionRecord& record = promoted.record;
  Json json = {{"topics", Json::array()},
               {"warnings", promoted.warnings},
               {"cuts", Json::array()},
               {"mirror", record.mirror()},
               {"source_cluster", record.source_cluster()},
               {"time_ms", record.time_ms()},
               {"forced", record.forced()},
               {"groups", record.groups()},
               {"not_copied", promoted.not_copied}};
  for (const metadata::PromotionRecord::Topic& topic : record.topics()) {
    json["topics"].push_back(topic.name());
    json["cuts"].push_back({{"topic", topic.name()},
                            {"offsets", std::vector(topic.cuts().begin(), topic.cuts().end())},
                            {"source_ends", std::vector(topic.source_ends().begin(), topic.source_ends().end())}});
  }
  return json;
}

Json reversal_report_json(const admin::ReversalReport& report) {
  return {{"finished", report.unfinished.empty()},
          {"reversals", reversals_json(report.reversals)},
          {"omitted_topics", report.omitted_topics},
          {"unfinished", report.unfinished},
          {"warnings", report.warnings}};
}

Json promotions_json(const admin::PromotionList& list) {
  Json all = Json::array();
  for (const admin::Promoted& promoted : list.promotions) all.push_back(promoted_json(promoted));
  return {{"promotions", std::move(all)},
          {"reversals", reversals_json(list.reversals)},
          {"omitted_topics", list.omitted_topics}};
}

}  // namespace walrus::api
