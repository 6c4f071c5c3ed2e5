#include "cli/mirror_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <functional>
#include <map>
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

std::string reversed_topic_text(const nlohmann::json& reversal) {
  const std::string topic = reversal.value("topic", "");
  std::vector<TableRow> rows{{"PARTITION", "CUT", "FORMER END", "OFFSETS SET ASIDE", "COPIED FROM"}};
  std::size_t index = 0;
  for (const nlohmann::json& one : reversal.at("partitions")) {
    const auto first = one.value("set_aside_start", std::uint64_t{0});
    const auto end = one.value("former_end", std::uint64_t{0});
    const bool is_anew = one.value("copied_anew", false);
    if (first < end || is_anew) {
      rows.push_back({std::to_string(index), one.at("cut").dump(), std::to_string(end),
                      first < end ? fmt::format("{} to {}", first, end - 1) : "none",
                      is_anew ? "the start" : "the cut"});
    }
    ++index;
  }
  const std::string set_aside = reversal.value("set_aside_topic", "");
  const std::string extra =
      set_aside.empty() ? "It had no extra records" : "Its extra records are in topic " + set_aside;
  return fmt::format("Topic {} is a copy now. {}.\n{}", topic, extra, rows.size() > 1 ? table_text(rows) : "");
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

std::string reversal_text(const nlohmann::json& report) {
  std::string text;
  for (const nlohmann::json& reversal : report.at("reversals")) text += reversed_topic_text(reversal);
  if (const std::size_t omitted = report.value("omitted_topics", 0U); omitted > 0) {
    text += fmt::format("{} more topics are copies now; mirror history TOPIC shows one.\n", omitted);
  }
  text += labelled_lines(report, "warnings", "Warning") + labelled_lines(report, "unfinished", "Not finished");
  if (!report.value("finished", false)) {
    return text + "The cluster goes on by itself. Repeat the command to wait again.\n";
  }
  return text + "This cluster is the standby now. mirror verify waits until it has caught up.\n";
}

std::string history_text(const nlohmann::json& history) {
  std::multimap<std::int64_t, std::string, std::greater<>> by_time;
  const auto add = [&](const nlohmann::json& event, std::string_view what, const std::string& details) {
    const auto time_ms = event.value("time_ms", std::int64_t{0});
    by_time.emplace(time_ms,
                    fmt::format("{}: {} mirror {} of cluster {}\n{}", backup::time_text(time_ms), what,
                                event.value("mirror", ""), printable(event.value("source_cluster", "")), details));
  };
  for (const nlohmann::json& promotion : history.at("promotions")) {
    add(promotion, promotion.value("forced", false) ? "promoted by force from" : "promoted from",
        cuts_text(promotion) + labelled_lines(promotion, "warnings", "Warning"));
  }
  for (const nlohmann::json& reversal : history.value("reversals", nlohmann::json::array())) {
    add(reversal, "reversed by", reversed_topic_text(reversal));
  }
  std::vector<std::string> texts;
  for (const auto& [time_ms, text] : by_time) texts.push_back(text);
  if (const std::size_t omitted = history.value("omitted_topics", 0U); omitted > 0) {
    texts.push_back(fmt::format("{} earlier topics are left out. Name one to see it.\n", omitted));
  }
  if (history.contains("note")) texts.push_back(printable(history.value("note", "")) + "\n");
  return texts.empty() ? "No promotion is recorded.\n" : fmt::to_string(fmt::join(texts, "\n"));
}

}  // namespace walrus::cli
