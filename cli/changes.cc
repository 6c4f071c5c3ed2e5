#include "cli/changes.h"

#include <fmt/core.h>

#include <array>
#include <utility>

#include "base/standard_streams.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/typed_settings.h"

namespace walrus::cli {
namespace {

constexpr std::array<std::string_view, 3> kChangeVerbs = {"create", "change", "delete"};

}  // namespace

std::vector<Change::Value> differences(const Values& before, const Values& after) {
  std::map<std::string, std::pair<std::string, std::string>> both;
  for (const auto& [name, value] : before) both[name].first = value;
  for (const auto& [name, value] : after) both[name].second = value;
  std::vector<Change::Value> found;
  for (const auto& [name, values] : both) {
    if (values.first != values.second) found.push_back({name, values.first, values.second});
  }
  return found;
}

std::string change_text(const Change& change, bool is_planned) {
  std::string text = fmt::format("{}{} {}\n", kChangeVerbs.at(std::to_underlying(change.kind)), is_planned ? "" : "d",
                                 printable(change.subject));
  for (const auto& [name, before, after, by_default] : change.values) {
    const std::string unset = by_default.empty() ? "not set" : "default " + with_meaning(name, by_default);
    const auto shown = [&](const std::string& value) {
      return printable(value.empty() ? unset : with_meaning(name, value));
    };
    text += change.kind == Change::Kind::kChanged
                ? fmt::format("  {}: {} -> {}\n", printable(name), shown(before), shown(after))
                : fmt::format("  {}: {}\n", printable(name), shown(after.empty() ? before : after));
  }
  return text;
}

OrderedJson change_json(const Change& change) {
  const auto or_null = [](const std::string& value) { return value.empty() ? OrderedJson() : OrderedJson(value); };
  OrderedJson values = OrderedJson::object();
  for (const Change::Value& one : change.values) {
    values[one.name] = {{"old", or_null(one.before)}, {"new", or_null(one.after)}};
  }
  return {{"action", kChangeVerbs.at(std::to_underlying(change.kind))},
          {"subject", change.subject},
          {"values", std::move(values)}};
}

ExitStatus print_changes(std::span<const Change> changes, bool as_json, std::string_view why_none,
                         std::string_view reply) {
  if (as_json) {
    OrderedJson list = OrderedJson::array();
    for (const Change& change : changes) list.push_back(change_json(change));
    return print_json({{"changes", std::move(list)}});
  }
  std::string text = changes.empty() ? fmt::format("nothing was changed: {}\n", printable(why_none)) : "";
  for (const Change& change : changes) text += change_text(change);
  if (reply.empty()) return print_text(text);
  print_stderr("{}", text);
  return print_reply(std::string(reply));
}

}  // namespace walrus::cli
