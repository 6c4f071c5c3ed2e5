#include "cli/mirror_command.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/mirror_text.h"
#include "cli/one_off.h"
#include "cli/typed_words.h"
#include "protocol/typed_position.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

using Json = nlohmann::json;

/// A blank would begin another word of the request.
std::string check_one_word(const std::string& value) {
  return value.empty() || value.find_first_of(" \t\r\n") != std::string::npos ? "must be one word" : "";
}

void add_mirror_settings(CLI::App& command, MirrorOptions& options) {
  const auto add = [&](const std::string& flag, const char* description, const char* for_blank = "") {
    std::string name = flag;
    std::ranges::replace(name, '-', '_');
    const auto store = [&options, name, for_blank](const std::string& typed) {
      std::string& value = options.settings[name];
      for (const char c : typed) {
        if (c == ' ') {
          value += for_blank;
        } else {
          value += c;
        }
      }
    };
    return command.add_option_function<std::string>("--" + flag, store, description);
  };
  add("source", "HOST:PORT of some of the source's Kafka brokers, with commas between");
  add("topics", "a regular expression for whole names, such as 'orders|pay.*'");
  add("exclude", "topics that are left out, likewise");
  add("groups", "the groups whose offsets are copied, likewise; by default all, and with '' none", "\\x20");
  add("acls", "the users whose ACLs are copied, likewise; by default none", "\\x20");
  add("credentials", "a file in each node's --mirror-credentials-dir, for TLS and the login");
  add("bytes-per-second", "the most that all nodes together fetch; 0: no limit");
  add("refresh-ms", "how often the source's configs are read (30000)");
  command.add_flag_function(
      "--keep-deleted,!--no-keep-deleted",
      [&options](std::int64_t on) { options.settings["keep_deleted"] = on > 0 ? "1" : "0"; },
      "records that the source deletes stay here, until this cluster's retention deletes them");
}

void add_start_option(CLI::App& command, MirrorOptions& options) {
  const auto store_start = [&options](const std::string& typed) {
    const auto time_ms = protocol::parse_typed_time(typed);
    if (!time_ms) throw CLI::ValidationError("--start-at", time_ms.error().detail);
    options.settings["start_at"] = std::to_string(*time_ms);
  };
  command.add_option_function<std::string>(
      "--start-at", store_start, "older records are not copied: a time such as 2026-12-20T10:00:00Z, or latest");
}

std::string settings_text(const MirrorOptions& options) {
  std::string text;
  for (const auto& [name, value] : options.settings) text += fmt::format(" {}={}", name, value);
  return text;
}

std::string topic_option(const MirrorOptions& options) {
  return options.name.empty() ? "" : " topic=" + as_typed(options.name);
}

/// The topics or the mirror that VERIFY or PROMOTE is for.
std::string selection_option(const MirrorOptions& options) {
  std::vector<std::string> topics = options.topics;
  std::ranges::transform(topics, topics.begin(), as_typed);
  return topics.empty() ? "mirror=" + options.name : fmt::format("topics={}", fmt::join(topics, ","));
}

ExitStatus print_mirrors(client::Connection& connection, const MirrorOptions& options) {
  const auto reply = ask(connection, "MIRRORS" + topic_option(options));
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json all = Json::parse(*reply, nullptr, false);
  if (!all.contains("mirrors")) return print_reply(*reply);
  const bool fails = std::ranges::any_of(all["mirrors"], [](const Json& mirror) {
    return mirror.value("state", "") == "failing" || mirror.value("partitions_stopped", 0U) > 0;
  });
  const auto status_after = [fails](ExitStatus printed) {
    return fails && printed == ExitStatus::kOk ? ExitStatus::kRefused : printed;
  };
  if (options.json) return status_after(print_reply(*reply));
  std::vector<std::string> texts;
  for (const Json& mirror : all["mirrors"]) texts.push_back(mirror_text(mirror));
  if (texts.empty() && !options.name.empty()) {
    return report(ExitStatus::kRefused, "no mirror copies a topic of that name that you may describe");
  }
  return status_after(print_text(texts.empty() ? "There is no mirror.\n" : fmt::to_string(fmt::join(texts, "\n"))));
}

ExitStatus print_history(client::Connection& connection, const MirrorOptions& options) {
  const auto reply = ask(connection, "MIRRORS promotions=1" + topic_option(options));
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json history = Json::parse(*reply, nullptr, false);
  return options.json || !history.contains("promotions") ? print_reply(*reply) : print_text(history_text(history));
}

ExitStatus verify(client::Connection& connection, MirrorOptions options) {
  if (options.topics.empty() && options.name.empty()) {
    const auto reply = ask(connection, "MIRRORS");
    if (!reply) return report(reply.error(), RequestKind::kOther, {});
    const Json all = Json::parse(*reply, nullptr, false);
    if (!all.contains("mirrors") || all["mirrors"].size() != 1) {
      return report(ExitStatus::kUsage, "name topics, or --all MIRROR");
    }
    options.name = all["mirrors"][0].value("name", "");
  }
  const std::chrono::milliseconds wait = std::chrono::seconds(options.wait_seconds);
  const auto reply = ask(connection,
                         fmt::format("MIRROR VERIFY {} records={:d} wait={}", selection_option(options),
                                     options.all_records, wait.count()),
                         wait + (options.all_records ? limits::kLongestRecordComparison : limits::kLongestComparison));
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json verified = Json::parse(*reply, nullptr, false);
  if (!verified.contains("complete")) return print_reply(*reply);
  const ExitStatus printed =
      options.json ? print_reply(*reply) : print_text(verification_text(verified, options.all_records));
  return printed == ExitStatus::kOk && !verified.value("complete", false) ? ExitStatus::kRefused : printed;
}

ExitStatus promote(client::Connection& connection, const MirrorOptions& options) {
  if (options.topics.empty() && options.name.empty()) return report(ExitStatus::kUsage, "name topics, or --all MIRROR");
  const std::chrono::milliseconds wait = std::chrono::seconds(options.wait_seconds);
  const std::string request =
      fmt::format("MIRROR PROMOTE {} force={:d} wait={}", selection_option(options), options.force, wait.count());
  if (const auto ended = confirm_deletions(connection, request, options.preview)) return *ended;
  const auto reply = ask(connection, request, wait + limits::kLongestPromotion);
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json promoted = Json::parse(*reply, nullptr, false);
  return options.json || !promoted.contains("topics") ? print_reply(*reply) : print_text(promotion_text(promoted));
}

ExitStatus reverse(client::Connection& connection, const MirrorOptions& options) {
  const std::chrono::milliseconds wait = std::chrono::seconds(options.wait_seconds);
  const auto reply =
      ask(connection, fmt::format("MIRROR REVERSE {}{} wait={}", options.name, settings_text(options), wait.count()),
          wait + limits::kLongestReversal);
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  const Json reversed = Json::parse(*reply, nullptr, false);
  if (!reversed.contains("finished")) return print_reply(*reply);
  const ExitStatus printed = options.json ? print_reply(*reply) : print_text(reversal_text(reversed));
  return printed == ExitStatus::kOk && !reversed.value("finished", false) ? ExitStatus::kRefused : printed;
}

void add_selection(CLI::App& command, MirrorOptions& options) {
  auto* topics = command.add_option("topics", options.topics, "their names")->check(check_one_word);
  command.add_option("--all", options.name, "all topics of this mirror")->check(check_one_word)->excludes(topics);
  command.add_flag("--json", options.json, "as one line of JSON");
}

void add_listing(CLI::App& command, MirrorOptions& options, const char* about_topic) {
  command.add_option("topic", options.name, about_topic)->check(check_one_word);
  command.add_flag("--json", options.json, "as one line of JSON");
}

}  // namespace

void add_mirror_commands(CLI::App& family, MirrorOptions& options) {
  const auto add = [&](const char* action, const char* description, const char* argument = "mirror") {
    CLI::App* command =
        family.add_subcommand(action, description)->callback([&options, action] { options.action = action; });
    if (argument != nullptr) command->add_option(argument, options.name, "its name")->required()->check(check_one_word);
    return command;
  };
  CLI::App* addition = add("add", "begin to copy topics from Apache Kafka or another Walrus");
  for (CLI::App* command : {addition, add("alter", "change the settings that are given")}) {
    add_mirror_settings(*command, options);
    add_start_option(*command, options);
  }
  for (const char* flag : {"--source", "--topics"}) addition->get_option(flag)->required();
  add_listing(*add("status", "print the lag of each topic, or why it has stopped", nullptr), options,
              "only this one, with the offsets of each partition");
  add("pause", "copy nothing until it is resumed");
  add("resume", "go on; stopped partitions try again");
  add("skip", "a stopped topic goes on without what the source no longer has", "topic");
  CLI::App* verification = add("verify", "wait until topics are complete, and compare them with the source", nullptr);
  add_selection(*verification, options);
  verification->add_flag("--records", options.all_records, "compare every record, and not only the last ones");
  verification->add_option("--wait", options.wait_seconds, "seconds to wait at most (60)")
      ->check(CLI::Range(0, 86'400));
  CLI::App* promotion = add("promote", "verify topics, then let clients write to them", nullptr);
  add_selection(*promotion, options);
  add_preview_flags(*promotion, options.preview);
  promotion->add_flag("--force", options.force, "at once and without the source; prints what may be missing");
  promotion->add_option("--wait", options.wait_seconds, "seconds to wait at most (60)")
      ->check(CLI::Range(3, 86'400))
      ->excludes("--force");
  CLI::App* reversal = add("reverse", "make this cluster the standby of the one that has promoted its topics");
  add_mirror_settings(*reversal, options);
  reversal->get_option("--source")->required();
  reversal->add_option("--wait", options.wait_seconds, "seconds to wait at most (60)")->check(CLI::Range(0, 86'400));
  reversal->add_flag("--json", options.json, "as one line of JSON");
  add_listing(*add("history", "print where promoted and reversed topics were cut, and what may be missing", nullptr),
              options, "only this one");
  add("remove", "remove a mirror whose topics are promoted or deleted");
  for (const char* action : {"add", "alter", "pause", "resume", "skip", "remove"}) {
    family.get_subcommand(action)->add_flag("--json", options.json, "as one line of JSON");
  }
}

ExitStatus run_mirror(client::Connection& connection, const MirrorOptions& options) {
  if (options.action == "status") return print_mirrors(connection, options);
  if (options.action == "history") return print_history(connection, options);
  if (options.action == "verify") return verify(connection, options);
  if (options.action == "promote") return promote(connection, options);
  if (options.action == "reverse") return reverse(connection, options);
  const std::string request =
      fmt::format("MIRROR {} {}{}", upper_case(options.action), options.name, settings_text(options));
  const auto reply = ask(connection, request, std::chrono::seconds(25));
  if (!reply) return report(reply.error(), RequestKind::kOther, {});
  if (options.json) {
    OrderedJson done{{"action", options.action}, {options.action == "skip" ? "topic" : "mirror", options.name}};
    if (const auto selected = protocol::parse_number(*reply)) done["selected_topics"] = *selected;
    return print_json(done);
  }
  return print_text(
      reply->empty() ? "OK\n" : fmt::format("Mirror {} selects {} of the source's topics.\n", options.name, *reply));
}

}  // namespace walrus::cli
