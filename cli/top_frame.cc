#include "cli/top_frame.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/text_encoding.h"
#include "cli/table.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kMaxNameBytes = 40;

bool is_continuation(char byte) { return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80; }

/// C1 controls, direction marks, line separators, embeddings and isolates.
bool is_wide_control(std::uint32_t code) {
  return (code >= 0x80 && code <= 0x9f) || code == 0x61c || code == 0x200e || code == 0x200f ||
         (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

// A node of another version may lack a field, and one that does not answer has no figures: both are shown as "-".

const Json& field(const Json& object, const char* name) {
  static const Json missing;
  return object.contains(name) ? object.at(name) : missing;
}

std::string text_of(const Json& value) {
  if (value.is_string()) return escaped(value.get_ref<const std::string&>());
  return value.is_number() ? value.dump() : "-";
}

/// A long name is cut, to leave room for the figures.
std::string name_of(const Json& value) {
  std::string name = text_of(value);
  if (name.size() <= kMaxNameBytes) return name;
  std::size_t end = kMaxNameBytes - 3;
  while (is_continuation(name[end])) --end;
  return name.substr(0, end) + "...";
}

std::string three_digits(double number) {
  std::string text = fmt::format("{:.{}f}", number, number < 9.995 ? 2 : number < 99.95 ? 1 : 0);
  if (!text.contains('.')) return text;
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

/// "12.4k" without a unit, "12.4 kB" with one.
std::string amount(const Json& value, std::string_view unit = {}) {
  if (!value.is_number()) return "-";
  constexpr std::array<std::string_view, 6> kPrefixes = {"", "k", "M", "G", "T", "P"};
  double number = value.get<double>();
  std::size_t prefix = 0;
  for (; number >= 999.5 && prefix + 1 < kPrefixes.size(); ++prefix) number /= 1'000;
  return fmt::format("{}{}{}{}", three_digits(number), unit.empty() ? "" : " ", kPrefixes.at(prefix), unit);
}

std::string latency(const Json& milliseconds) {
  if (!milliseconds.is_number()) return "-";
  const double number = milliseconds.get<double>();
  return number < 999.5 ? three_digits(number) + " ms" : three_digits(number / 1'000) + " s";
}

std::string age(const Json& value) {
  if (!value.is_number()) return "-";
  const double seconds = value.get<double>();
  if (seconds < 120) return fmt::format("{:.0f} s", seconds);
  if (seconds < 7'200) return fmt::format("{:.0f} min", seconds / 60);
  return seconds < 172'800 ? fmt::format("{:.0f} h", seconds / 3'600) : fmt::format("{:.0f} days", seconds / 86'400);
}

std::string health_text(const Json& overview) {
  const Json& coverage = field(overview, "coverage");
  std::string text = fmt::format("Topics: {}   Partitions: {}   Nodes: {} of {} report\n",
                                 text_of(field(overview, "topics")), text_of(field(overview, "partitions")),
                                 text_of(field(coverage, "reporting")), text_of(field(coverage, "nodes")));
  const Json& verdict = field(overview, "health");  // null before 0.4, where errors are called warnings
  const Json& findings = field(verdict.is_null() ? overview : verdict, "findings");
  if (const Json& tolerance = field(verdict, "tolerance"); tolerance.is_object()) {
    text += fmt::format("Failures tolerated: {}\n", text_of(field(tolerance, "text")));
  }
  if (findings.empty()) return text + "All is well.\n";
  for (const Json& finding : findings) {
    const Json& severity = field(finding, "severity");
    const char* const mark = severity == "critical"                     ? "!!"
                             : severity == "error" || verdict.is_null() ? "! "
                                                                        : "Warning:";
    text += fmt::format("{} {}\n   {}\n", mark, text_of(field(finding, "text")), text_of(field(finding, "advice")));
  }
  return field(verdict, "well") == true ? text + text_of(field(verdict, "summary")) + ".\n" : text;
}

std::string rates_text(const Json& rates) {
  return table_text(
      {{"In", amount(field(rates, "records_in")) + " records/s", amount(field(rates, "bytes_in"), "B/s"), "  Writes",
        fmt::format("p50 {}, p99 {}", latency(field(rates, "write_p50_ms")), latency(field(rates, "write_p99_ms")))},
       {"Out", amount(field(rates, "records_out")) + " records/s", amount(field(rates, "bytes_out"), "B/s"), "  Errors",
        fmt::format("server {}/s, client {}/s", amount(field(rates, "server_errors")),
                    amount(field(rates, "client_errors")))}});
}

TableRow node_row(const Json& node) {
  std::string state = text_of(field(node, "state"));
  if (const Json& reason = field(node, "degraded"); reason.is_string() && !text_of(reason).empty()) {
    state += ", " + text_of(reason);
  }
  if (field(node, "draining") == true) state += ", draining";
  const Json& report = field(node, "report");
  const Json& rates = field(report, "rates");
  return {text_of(field(node, "id")),
          state,
          text_of(field(node, "raft_role")),
          text_of(field(node, "partitions_led")),
          text_of(field(report, "connections")),
          amount(field(rates, "records_in")),
          amount(field(rates, "records_out")),
          latency(field(rates, "write_p99_ms")),
          amount(field(report, "disk_free_bytes"), "B"),
          amount(field(report, "resident_bytes"), "B")};
}

TableRow topic_row(const Json& topic) {
  const Json& rates = field(topic, "rates");
  return {name_of(field(topic, "name")),
          amount(field(rates, "records_in")),
          amount(field(rates, "records_out")),
          amount(field(rates, "bytes_in"), "B/s"),
          amount(field(rates, "bytes_out"), "B/s"),
          amount(field(topic, "bytes"), "B")};
}

TableRow group_row(const Json& group) {
  const bool has_type = field(group, "type") == "consumer" || field(group, "type") == "share";
  return {name_of(field(group, "name")), name_of(field(group, "topic")),
          text_of(field(group, has_type ? "type" : "kind")), amount(field(group, "lag_records")),
          age(field(group, "lag_seconds"))};
}

std::string section(TableRow header, const Json& list, TableRow (*row_of)(const Json&), std::size_t max_rows,
                    std::string_view if_empty) {
  if (list.empty()) return fmt::format("\n{}\n", if_empty);
  std::vector<TableRow> rows;
  rows.reserve(list.size() + 1);
  rows.push_back(std::move(header));
  for (const Json& entry : list) {
    if (rows.size() > max_rows) break;
    rows.push_back(row_of(entry));
  }
  return "\n" + table_text(rows);
}

}  // namespace

std::string escaped(std::string_view text) {
  const bool valid = is_utf8(text);
  std::string shown;
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text.front());
    std::size_t size = 1;
    while (valid && size < text.size() && is_continuation(text[size])) ++size;
    std::uint32_t code = size == 1 ? first : first & (0x7fU >> size);
    for (std::size_t i = 1; i < size; ++i) code = code << 6U | (static_cast<unsigned char>(text[i]) & 0x3fU);
    if (size == 1 && (first < ' ' || first > '~')) {
      shown += fmt::format("\\x{:02x}", first);
    } else if (is_wide_control(code)) {
      shown += fmt::format("\\u{:04x}", code);
    } else {
      shown += text.substr(0, size);
    }
    text.remove_prefix(size);
  }
  return shown;
}

std::string top_frame(std::string_view overview, std::size_t max_lines) {
  const Json json = Json::parse(overview, nullptr, false);
  if (!field(json, "findings").is_array()) return escaped(overview) + "\n";
  const std::string head =
      health_text(json) + "\n" + rates_text(field(json, "rates")) +
      section({"NODE", "STATE", "RAFT", "LEADS", "CLIENTS", "IN/S", "OUT/S", "P99", "DISK FREE", "MEMORY"},
              field(json, "nodes"), node_row, SIZE_MAX, "No node has joined yet.");
  const Json& topics = field(json, "busiest_topics");
  const Json& groups = field(json, "lagging_groups");
  // Each of the two lists takes an empty line and a header. A list that needs less than half of the remaining rows
  // leaves them to the other list.
  const std::size_t used = static_cast<std::size_t>(std::ranges::count(head, '\n')) + 4;
  const std::size_t rows = std::max(max_lines, used + 2) - used;
  const std::size_t topic_rows = std::min(topics.size(), rows - std::min(groups.size(), rows / 2));
  return head +
         section({"TOPIC", "IN/S", "OUT/S", "BYTES IN", "BYTES OUT", "SIZE"}, topics, topic_row, topic_rows,
                 "No topic is being written or read.") +
         section({"GROUP", "TOPIC", "KIND", "LAG", "BEHIND"}, groups, group_row, rows - topic_rows,
                 "No group is behind.");
}

}  // namespace walrus::cli
