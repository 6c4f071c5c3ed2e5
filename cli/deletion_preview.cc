#include "cli/deletion_preview.h"

#include <CLI/CLI.hpp>
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string_view>
#include <unistd.h>
#include <utility>

#include "base/standard_streams.h"
#include "base/text_encoding.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "cli/question.h"
#include "cli/typed_settings.h"
#include "client/answer.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

constexpr auto kCountingTime = std::chrono::seconds(45);

std::string topic_loss_text(const nlohmann::json& topic) {
  const auto count = [](const nlohmann::json& in, const char* name) { return in.value(name, std::uint64_t{0}); };
  const std::string name = printable(topic.value("name", ""));
  std::string text;
  if (count(topic, "records") == 1 && count(topic, "of_records") == 1 && ::isatty(STDOUT_FILENO) == 1) {
    text += name + ": its only record is deleted.\n";
  } else if (count(topic, "records") > 0) {
    text += fmt::format("{}: up to {} of {} records are deleted.\n", name, with_commas(count(topic, "records")),
                        with_commas(count(topic, "of_records")));
  }
  for (const nlohmann::json& group : topic.value("groups", nlohmann::json::array())) {
    text += fmt::format("  The group {} has not read {} of them.\n", printable(group.value("name", "")),
                        with_commas(count(group, "unread")));
  }
  if (topic.value("has_more_groups", false)) {
    text += fmt::format("  More groups have not read them. To see all: walrus-cli group list {}\n", name);
  }
  if (topic.value("begins_compaction", false)) {
    text += name + ": compaction deletes all but the newest record of each key.\n";
  }
  if (const std::uint64_t unknown = count(topic, "uncounted_partitions"); unknown > 0) {
    text += fmt::format("{}: what is deleted in {} of its partitions could not be counted.\n", name, unknown);
    text += fmt::format("  To see which of them lack a node: walrus-cli topic describe {}\n", name);
  }
  return text;
}

std::string note_on_age(const std::string& request, const std::string& preview) {
  constexpr std::string_view kWord = " retention.ms=";
  const std::size_t at = std::min(request.find(kWord), request.find(" retention_ms="));
  const std::string losses = preview_text(preview);
  if (at == std::string::npos || !(losses.contains("records are deleted") || losses.contains("record is deleted"))) {
    return {};
  }
  std::string_view words = std::string_view(request).substr(at + kWord.size());
  const auto ms = protocol::parse_number(protocol::take_word(words));
  const std::string age =
      ms && *ms < 1'000 ? fmt::format("Records are kept for only {} ms. ", *ms)
      : ms              ? fmt::format("retention.ms becomes {}. ", with_meaning("retention.ms", std::to_string(*ms)))
                        : "";
  return age + "The count includes records that reach this age within the next hour.\n";
}

/// Empty for a request about the cluster or a mirror.
std::string topic_of(std::string_view request) {
  const std::string_view verb = protocol::take_word(request);
  return std::string(verb == "DEFAULTS" || verb == "MIRROR" ? "" : protocol::take_word(request));
}

}  // namespace

void add_preview_flags(CLI::App& command, PreviewOptions& options) {
  command.add_flag("--dry-run", options.dry_run, "only print which records this would delete");
  command.add_flag("--yes,-y", options.yes, "do not ask for confirmation");
}

std::string preview_text(const std::string& json) {
  const auto preview = nlohmann::json::parse(json, nullptr, false);
  if (!preview.is_object()) return json + "\n";
  std::string text;
  for (const nlohmann::json& topic : preview.value("topics", nlohmann::json::array())) text += topic_loss_text(topic);
  if (const auto more = preview.value("unlisted_topics", std::uint64_t{0}); more > 0) {
    text += fmt::format("Topics that lose records and are not listed: {}.\n", more);
  }
  if (!text.empty() && !preview.value("has_bucket", false)) {
    text += "The cluster has no backup, so this cannot be undone.\n";
  }
  if (const std::string warning = preview.value("backup_warning", ""); !text.empty() && !warning.empty()) {
    text += printable(warning) + "\n";
  }
  return text;
}

ExitStatus print_preview(const std::string& json, bool as_json) {
  if (as_json) return print_reply(json);
  const std::string text = preview_text(json);
  return print_text(text.empty() ? "This deletes none of the present records.\n" : text);
}

client::Result<OrderedJson> preview_json(client::Connection& connection, const std::string& request) {
  return ask_json(connection, "PREVIEW " + request, kCountingTime);
}

client::Result<std::string> preview_request(client::Connection& connection, const std::string& request) {
  const auto reply = ask(connection, "PREVIEW " + request, kCountingTime);
  if (reply) return preview_text(*reply) + note_on_age(request, *reply);
  if (reply.error().kind == client::ErrorKind::kServer && !client::is_transient(reply.error().text)) return reply;
  return fmt::format("What this deletes is unknown: {}.\n", printable(reply.error().text));
}

bool announce_deletions(client::Connection& connection, const std::string& request) {
  const std::string text = preview_request(connection, request).value_or("");
  print_stderr("{}", text);
  return !text.empty();
}

std::string with_fixed_end(client::Connection& connection, const std::string& request) {
  std::string_view words = request;
  if (protocol::take_word(words) != "TRIM") return request;
  const OrderedJson preview = preview_json(connection, request).value_or(OrderedJson());
  if (!preview.contains("before")) return request;
  return fmt::format("TRIM {} {}", protocol::take_word(words), preview.at("before").dump());
}

CountedTopic::CountedTopic(client::Connection& connection, std::string name, const PreviewOptions& options)
    : connection_(connection),
      name_(std::move(name)),
      id_(name_.empty() || options.yes || options.dry_run || ::isatty(STDIN_FILENO) == 0 ? "" : read_id()) {}

std::string CountedTopic::read_id() const {
  const auto topic = ask_json(connection_, "DESCRIBE " + name_);
  return topic ? cell_of(*topic, "topic_id") : "";
}

bool CountedTopic::is_replaced() const {
  if (id_.empty()) return false;
  if (const std::string id = read_id(); id.empty() || id == id_) return false;
  print_error(
      fmt::format("nothing was changed: {} was deleted and created again while you were asked", printable(name_)));
  return true;
}

std::optional<ExitStatus> confirm_deletions(client::Connection& connection, const std::string& request,
                                            const PreviewOptions& options) {
  const std::string topic = topic_of(request);
  if (options.dry_run) {
    const auto reply = ask(connection, "PREVIEW " + request, kCountingTime);
    if (!reply) return report(reply.error(), RequestKind::kOther, topic);
    const ExitStatus printed = print_preview(*reply, options.json);
    print_stderr("{}", note_on_age(request, *reply));
    return printed;
  }
  if (options.yes) return std::nullopt;
  const CountedTopic counted(connection, topic, options);
  // A script is told, but not asked: those written for earlier versions do not give --yes.
  if (!announce_deletions(connection, request) || !is_interactive()) return std::nullopt;
  if (!agrees_to(connection, "Go on")) return report(ExitStatus::kRefused, "nothing was changed");
  return counted.is_replaced() ? std::optional(ExitStatus::kRefused) : std::nullopt;
}

}  // namespace walrus::cli
