#include "cli/mirror_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <string_view>
#include <vector>

#include "backup/format/layout.h"
#include "base/text_encoding.h"
#include "cli/table.h"

namespace walrus::cli {
namespace {

/// A line for each sentence of the list. Older nodes lack some lists.
std::string labelled_lines(const nlohmann::json& reply, const char* list, std::string_view label) {
  std::string text;
  for (const std::string& sentence : reply.value(list, std::vector<std::string>())) {
    text += fmt::format("{}: {}\n", label, printable(sentence));
  }
  return text;
}

std::string partition_offsets_text(const nlohmann::json& offsets) {
  std::vector<TableRow> rows{{"PARTITION", "STATE", "START", "END", "SOURCE START", "SOURCE END", "LAG", "SECONDS"}};
  for (const nlohmann::json& one : offsets) {
    rows.push_back({one.at("partition").dump(), one.value("state", ""), one.at("start_offset").dump(),
                    one.at("end_offset").dump(), one.at("source_start_offset").dump(),
                    one.at("source_end_offset").dump(), one.at("lag_records").dump(), one.at("lag_seconds").dump()});
  }
  return "\n" + table_text(rows);
}

std::string cuts_text(const nlohmann::json& promotion) {
  std::vector<TableRow> rows{{"TOPIC", "PARTITION", "CUT", "SOURCE END"}};
  for (const nlohmann::json& topic : promotion.value("cuts", nlohmann::json::array())) {
    for (std::size_t i = 0; i < topic.at("offsets").size(); ++i) {
      rows.push_back({topic.value("topic", ""), std::to_string(i), topic.at("offsets").at(i).dump(),
                      topic.at("source_ends").at(i).dump()});
    }
  }
  if (rows.size() == 1) return {};
  return table_text(rows) + fmt::format("Groups whose offsets were copied: {}\n", promotion.value("groups", 0U));
}

}  // namespace

std::string mirror_text(const nlohmann::json& mirror) {
  const nlohmann::json& settings = mirror.at("settings");
  std::string text =
      fmt::format("Mirror {} of {}: {}; lag {} records, {} s\n", mirror.value("name", ""),
                  fmt::join(settings.value("source", std::vector<std::string>()), ","), mirror.value("state", ""),
                  mirror.at("lag_records").dump(), mirror.at("lag_seconds").dump());
  std::vector<TableRow> rows{{"TOPIC", "PARTITIONS", "STATE", "LAG", "SECONDS", "SKIPPED"}};
  std::string partitions;
  std::string notes;
  for (const nlohmann::json& topic : mirror.at("topics")) {
    rows.push_back({topic.value("name", ""), topic.at("partitions").dump(), topic.value("state", ""),
                    topic.at("lag_records").dump(), topic.at("lag_seconds").dump(),
                    topic.at("skipped_records").dump()});
    if (topic.contains("offsets")) partitions += partition_offsets_text(topic.at("offsets"));
    const std::string problem = topic.value("problem", "");
    if (!problem.empty()) notes += fmt::format("! topic {} {}\n", rows.back().front(), printable(problem));
  }
  text += rows.size() > 1 ? table_text(rows) : "It copies no topic now.\n";
  if (const std::size_t count = mirror.value("topic_count", 0U); count >= rows.size()) {
    text += fmt::format("These are the furthest behind of {}.\n", count);
  }
  text += partitions;
  if (mirror.contains("group_count")) {
    text += fmt::format("Groups whose offsets are copied: {}\n", mirror.value("group_count", 0U));
  }
  for (const nlohmann::json& notice : mirror.at("notices")) {
    const std::string topic = notice.value("topic", "");
    notes += fmt::format("{} {}{}\n", notice.value("is_problem", false) ? "!" : "Note:",
                         topic.empty() ? "" : "topic " + topic + ": ", printable(notice.value("text", "")));
  }
  if (mirror.value("partitions_stopped", 0U) > 0) {
    notes +=
        "A stopped topic waits for: mirror resume (try again), mirror skip (go on without what is missing),\n"
        "topic delete (copy it anew), or mirror promote --force (keep it as it is).\n";
  }
  return text + notes;
}

std::string verification_text(const nlohmann::json& report, bool all_records) {
  std::string text = fmt::format("Topics: {}, partitions: {}, groups: {}", report.value("topics", 0U),
                                 report.value("partitions", 0U), report.value("groups", 0U));
  if (all_records) text += fmt::format(", equal records: {}", report.value("records", std::uint64_t{0}));
  text += "\n" + labelled_lines(report, "not_copied", "Not copied") + labelled_lines(report, "warnings", "Warning") +
          labelled_lines(report, "differences", "Difference");
  return text + (report.value("complete", false) ? "The copy is complete.\n" : "The copy is not complete.\n");
}

std::string promotion_text(const nlohmann::json& promotion) {
  std::string text = promotion.at("topics").empty() ? "The mirror has no topic.\n" : "";
  for (const nlohmann::json& topic : promotion.at("topics")) {
    text += fmt::format("Topic {} takes writes now.\n", topic.get<std::string>());
  }
  return text + cuts_text(promotion) + labelled_lines(promotion, "not_copied", "Not copied") +
         labelled_lines(promotion, "warnings", "Warning");
}

std::string history_text(const nlohmann::json& history) {
  std::vector<std::string> texts;
  for (const nlohmann::json& promotion : history.at("promotions")) {
    texts.push_back(fmt::format("{}: promoted{} from mirror {} of cluster {}\n{}{}",
                                backup::time_text(promotion.value("time_ms", std::int64_t{0})),
                                promotion.value("forced", false) ? " by force" : "", promotion.value("mirror", ""),
                                printable(promotion.value("source_cluster", "")), cuts_text(promotion),
                                labelled_lines(promotion, "warnings", "Warning")));
  }
  if (const std::size_t omitted = history.value("omitted_topics", 0U); omitted > 0) {
    texts.push_back(fmt::format("{} earlier topics are left out. Name one to see it.\n", omitted));
  }
  return texts.empty() ? "No promotion is recorded.\n" : fmt::to_string(fmt::join(texts, "\n"));
}

}  // namespace walrus::cli
