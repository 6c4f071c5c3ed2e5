#include "cli/mirror_command.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <chrono>

#include "base/text_encoding.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "cli/typed_words.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

/// A blank would begin another word of the request.
std::string check_one_word(const std::string& value) {
  return value.empty() || value.find_first_of(" \t\r\n") != std::string::npos ? "must be one word" : "";
}

void add_mirror_settings(CLI::App& command, MirrorOptions& options, bool is_new) {
  const auto add = [&](const std::string& flag, const char* description, const char* for_blank = "") {
    std::string name = flag;
    std::ranges::replace(name, '-', '_');
    const auto store = [&options, name, for_blank](const std::string& typed) {
      std::string& value = options.settings[name];
      for (const char c : typed) c == ' ' ? value += for_blank : value += c;
    };
    return command.add_option_function<std::string>("--" + flag, store, description);
  };
  add("source", "HOST:PORT of some of the source's Kafka brokers, with commas between")->required(is_new);
  add("topics", "a regular expression for whole names, such as 'orders|pay.*'")->required(is_new);
  add("exclude", "topics that are left out, likewise");
  add("groups", "the groups whose offsets are copied, likewise; by default all, and with '' none", "\\x20");
  add("credentials", "a file in each node's --mirror-credentials-dir, for TLS and the login");
  add("bytes-per-second", "the most that all nodes together fetch; 0: no limit");
  add("refresh-ms", "how often new topics, partitions and configs are looked for (30000)");
  command.add_flag_function(
      "--keep-deleted,!--no-keep-deleted",
      [&options](std::int64_t on) { options.settings["keep_deleted"] = on > 0 ? "1" : "0"; },
      "records that the source deletes stay here, until this cluster's retention deletes them");
}

std::string mirror_text(const Json& mirror) {
  const Json& settings = mirror.at("settings");
  std::string text =
      fmt::format("Mirror {} of {}: {}; lag {} records, {} s\n", mirror.value("name", ""),
                  fmt::join(settings.value("source", std::vector<std::string>()), ","), mirror.value("state", ""),
                  mirror.at("lag_records").dump(), mirror.at("lag_seconds").dump());
  std::vector<TableRow> rows{{"TOPIC", "PARTITIONS", "STATE", "LAG", "SECONDS", "SKIPPED"}};
  std::string notes;
  for (const Json& topic : mirror.at("topics")) {
    rows.push_back({topic.value("name", ""), topic.at("partitions").dump(), topic.value("state", ""),
                    topic.at("lag_records").dump(), topic.at("lag_seconds").dump(),
                    topic.at("skipped_records").dump()});
    const std::string problem = topic.value("problem", "");
    if (!problem.empty()) notes += fmt::format("! topic {} {}\n", rows.back().front(), printable(problem));
  }
  text += rows.size() > 1 ? table_text(rows) : "It copies no topic now.\n";
  if (const std::size_t count = mirror.value("topic_count", 0U); count >= rows.size()) {
    text += fmt::format("These are the furthest behind of {}.\n", count);
  }
  for (const Json& notice : mirror.at("notices")) {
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

ExitStatus print_mirrors(client::Connection& connection, const MirrorOptions& options) {
  const auto reply = ask(connection, "MIRRORS");
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json all = Json::parse(*reply, nullptr, false);
  if (options.json || !all.contains("mirrors")) return print_reply(*reply);
  std::vector<std::string> texts;
  for (const Json& mirror : all["mirrors"]) texts.push_back(mirror_text(mirror));
  return print_text(texts.empty() ? "There is no mirror.\n" : fmt::to_string(fmt::join(texts, "\n")));
}

ExitStatus promote(client::Connection& connection, const MirrorOptions& options) {
  if (options.topics.empty() && options.name.empty()) return report(ExitStatus::kUsage, "name topics, or --all MIRROR");
  std::vector<std::string> topics = options.topics;
  std::ranges::transform(topics, topics.begin(), as_typed);
  const std::chrono::milliseconds wait = std::chrono::seconds(options.wait_seconds);
  const std::string what = topics.empty() ? "mirror=" + options.name : fmt::format("topics={}", fmt::join(topics, ","));
  const auto reply =
      ask(connection, fmt::format("MIRROR PROMOTE {} force={:d} wait={}", what, options.force, wait.count()), wait);
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json promoted = Json::parse(*reply, nullptr, false);
  if (options.json || !promoted.contains("topics")) return print_reply(*reply);
  std::string text = promoted["topics"].empty() ? "The mirror has no topic.\n" : "";
  for (const Json& topic : promoted["topics"]) {
    text += fmt::format("Topic {} takes writes now.\n", topic.get<std::string>());
  }
  for (const Json& warning : promoted.at("warnings")) {
    text += fmt::format("Warning: {}\n", printable(warning.get<std::string>()));
  }
  return print_text(text);
}

}  // namespace

void add_mirror_commands(CLI::App& family, MirrorOptions& options) {
  const auto add = [&](const char* action, const char* description, const char* argument = "mirror") {
    CLI::App* command =
        family.add_subcommand(action, description)->callback([&options, action] { options.action = action; });
    if (argument != nullptr) command->add_option(argument, options.name, "its name")->required()->check(check_one_word);
    return command;
  };
  add_mirror_settings(*add("add", "begin to copy topics from Apache Kafka or another Walrus"), options, true);
  add_mirror_settings(*add("alter", "change the settings that are given"), options, false);
  add("status", "print the lag of each topic, or why it has stopped", nullptr)
      ->add_flag("--json", options.json, "as one line of JSON");
  add("pause", "copy nothing until it is resumed");
  add("resume", "go on; stopped partitions try again");
  add("skip", "a stopped topic goes on without what the source no longer has", "topic");
  CLI::App* promotion = add("promote", "wait until topics are complete, then let clients write to them", nullptr);
  auto* topics = promotion->add_option("topics", options.topics, "their names")->check(check_one_word);
  promotion->add_option("--all", options.name, "all topics of this mirror")->check(check_one_word)->excludes(topics);
  promotion->add_flag("--force", options.force, "at once and without the source; prints what may be missing");
  promotion->add_option("--wait", options.wait_seconds, "seconds to wait at most (60)")
      ->check(CLI::Range(3, 86'400))
      ->excludes("--force");
  promotion->add_flag("--json", options.json, "as one line of JSON");
  add("remove", "remove a mirror whose topics are promoted or deleted");
}

ExitStatus run_mirror(client::Connection& connection, const MirrorOptions& options) {
  if (options.action == "status") return print_mirrors(connection, options);
  if (options.action == "promote") return promote(connection, options);
  std::string request = fmt::format("MIRROR {} {}", upper_case(options.action), options.name);
  for (const auto& [name, value] : options.settings) request += fmt::format(" {}={}", name, value);
  const auto reply = ask(connection, request, std::chrono::seconds(25));
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  return print_text(
      reply->empty() ? "OK\n" : fmt::format("Mirror {} selects {} of the source's topics.\n", options.name, *reply));
}

}  // namespace walrus::cli
