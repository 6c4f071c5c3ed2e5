#include "server/config.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <limits>
#include <map>
#include <sstream>
#include <utility>

#include "backup/format/layout.h"
#include "base/text_encoding.h"
#include "base/text_file.h"
#include "base/units.h"
#include "base/version.h"
#include "net/tcp_acceptor.h"
#include "protocol/restore_words.h"
#include "protocol/typed_position.h"
#include "server/kafka_listeners.h"
#include "server/security_checks.h"
#include "server/setting.h"
#include "server/setting_names.h"
#include "server/sized_settings.h"
#include "settings/config_file.h"

namespace walrus::server {
namespace {

constexpr const char* kConfigVariable = "WALRUS_CONFIG";
/// The variables that the image's entry point has set for lack of the user's own, with blanks between them.
constexpr const char* kImageDefaultsVariable = "WALRUS_IMAGE_DEFAULTS";

/// The values of one setting and where they come from.
struct Given {
  std::vector<std::string> values;
  std::string source;       // for the error
  std::string former = {};  // how version 0.1 parsed the value, if differently
};
using GivenSettings = std::map<std::string, Given>;

struct CommandLine {
  GivenSettings flags;
  std::optional<std::string> config_file;
  std::optional<Information> information;
  bool force_new_cluster = false;
  bool check_only = false;
  bool dev = false;
  std::optional<std::string> restore_from;
  std::string restore_at = "latest";
  std::string timeline;
  bool drill = false;
  bool restore_again = false;
};

/// Parses the arguments into strings only: values are validated later, in the same way for all sources.
Result<CommandLine> parse_arguments(std::vector<std::string> arguments) {
  CommandLine line;
  CLI::App app(
      "walrusd: one node of a durable, replicated message log\n"
      "Each flag that names a [VARIABLE] is also a line of the file (without the dashes in front), and that variable\n"
      "(WALRUS_CLIENT_PORT for --client-port). Precedence: flag, then environment, then file.");
  app.name("walrusd");
  app.set_version_flag("--version", "walrusd " + software_version());
  std::map<std::string, std::vector<std::string>> values;
  std::map<std::string, CLI::Option*> options;
  for (const Setting& setting : settings()) {
    const std::string flag = "--" + setting.name + (setting.other_flag.empty() ? "" : "," + setting.other_flag);
    const std::string help = fmt::format("{} [{}]", setting.help, setting.variable);
    if (setting.value.empty()) {
      options[setting.name] = app.add_flag(flag, help);
      continue;
    }
    options[setting.name] =
        app.add_option(flag, values[setting.name], help)
            ->type_name(setting.value)
            ->default_str(setting.default_text)
            ->expected(1)
            ->allow_extra_args(false)
            ->multi_option_policy(setting.many ? CLI::MultiOptionPolicy::TakeAll : CLI::MultiOptionPolicy::Throw);
  }
  std::string config_file;
  CLI::Option* config = app.add_option("--config", config_file, "a TOML file with settings")->type_name("FILE");
  app.add_flag("--dev", line.dev,
               "the defaults of a throw-away broker: Kafka on port 9092, the console on 9190, temporary data");
  app.add_flag("--check-config", line.check_only,
               "print each setting with its source, check the files and the servers that they name, and exit");
  app.add_flag("--force-new-cluster", line.force_new_cluster,
               "when the disks of a majority are lost: permanently remove all other nodes, report data loss, and exit");
  const auto restore_from = [&line](const std::string& text) { line.restore_from = text; };
  CLI::Option* restore =
      app.add_option_function<std::string>("--restore-from", restore_from,
                                           "fill the empty data directory from this bucket, and serve")
          ->type_name("BUCKET");
  app.add_option("--at", line.restore_at, "restore the newest checkpoint at or before this time")
      ->type_name("TIME")
      ->needs(restore);
  app.add_option("--timeline", line.timeline, "whose checkpoint, if several clusters share the bucket")
      ->type_name("ID")
      ->needs(restore);
  app.add_flag("--drill", line.drill, "rehearse the restore: this cluster never writes to the bucket")->needs(restore);
  app.add_flag("--restore-again", line.restore_again, "restore although the bucket shows that this was done before")
      ->needs(restore);
  try {
    std::ranges::reverse(arguments);  // CLI11 wants the arguments in reverse order
    app.parse(std::move(arguments));
  } catch (const CLI::Success& success) {
    std::ostringstream text;
    app.exit(success, text, text);
    line.information = Information{text.str()};
    return line;
  } catch (const CLI::ParseError& error) {
    return fail(ErrorCode::kInvalidArgument, error.what());
  }
  for (const auto& [name, option] : options) {
    if (option->count() == 0) continue;
    const bool is_switch = option->get_expected_max() == 0;
    line.flags[name] = {is_switch ? option->results() : values[name], "--" + name};
  }
  if (config->count() > 0) line.config_file = config_file;
  return line;
}

std::string trimmed(const std::string& text) {
  const auto first = text.find_first_not_of(" \t\r");
  if (first == std::string::npos) return "";
  return text.substr(first, text.find_last_not_of(" \t\r") + 1 - first);
}

/// A variable overrides the file. The image's defaults do not, or a port meant for 127.0.0.1 would be open to all. An
/// empty variable, as a template leaves it for a missing value, may not override a setting that protects the node.
Result<GivenSettings> read_environment(const Environment& environment, const GivenSettings& file,
                                       const GivenSettings& flags) {
  const std::string image_defaults = ' ' + environment(kImageDefaultsVariable).value_or("") + ' ';
  GivenSettings given;
  for (const Setting& setting : settings()) {
    const auto value = environment(setting.variable);
    if (!value) continue;
    const std::string meant = unquoted(*value);
    if (const auto line = file.find(setting.name); line != file.end() && !flags.contains(setting.name)) {
      if (image_defaults.contains(' ' + setting.variable + ' ')) continue;
      if (meant.empty() && protects_node(setting.variable)) {
        return fail(ErrorCode::kInvalidArgument,
                    fmt::format("{} is empty, and would override {}; unset the variable, or remove the line",
                                setting.variable, line->second.source));
      }
    }
    std::vector<std::string> values;
    if (!setting.many || !meant.empty()) values.push_back(meant);
    given[setting.name] = {std::move(values), setting.variable, meant == *value ? "" : *value};
  }
  return given;
}

Result<GivenSettings> read_file(const std::string& path, std::vector<std::string>& warnings) {
  WALRUS_ASSIGN(const std::string text, read_text_file(path));
  auto lines = settings::parse_config_file(text);
  if (!lines) return fail(ErrorCode::kInvalidArgument, path + " " + lines.error().detail);
  if (lines->empty()) warnings.push_back(path + " has no settings in it");
  GivenSettings given;
  for (settings::ConfigLine& line : *lines) {
    const std::string source = fmt::format("{} line {}: {}", path, line.number, line.name);
    const Setting* const setting = find_setting(line.name);
    if (setting == nullptr) {
      return fail(ErrorCode::kInvalidArgument, source + ": no such setting" + suggest_setting(line.name));
    }
    if (given.contains(setting->name)) return fail(ErrorCode::kInvalidArgument, source + ": given twice");
    if (line.values.size() != 1 && !setting->many) {
      return fail(ErrorCode::kInvalidArgument, source + ": takes one value");
    }
    if (!std::ranges::all_of(line.values, is_utf8)) {
      warnings.push_back(source + ": is not UTF-8; its bytes are taken as they are");
    }
    given[setting->name] = {std::move(line.values), source, line.former.size() == 1 ? line.former.front() : ""};
  }
  return given;
}

/// The defaults of --dev. Port 8080 is often taken by the application under test.
GivenSettings dev_defaults(bool has_listeners) {
  GivenSettings given;
  for (const auto& [name, value] : {std::pair("data-dir", "a temporary directory"),
                                    {"shards", "1"},
                                    {"replication-factor", "1"},
                                    {"kafka-placeholder-replicas", "true"},
                                    {"client-port", "9091"},
                                    {"kafka-port", has_listeners ? "0" : "9092"},
                                    {"admin-port", "9190"},
                                    {"raft-port", "0"},
                                    {"group-initial-rebalance-delay-ms", "0"}}) {
    given[name] = {{value}, "--dev"};
  }
  return given;
}

/// A Service `walrus-client` gives every pod of Kubernetes WALRUS_CLIENT_PORT=tcp://…, which is no setting.
std::string hint_for(const std::string& value, const std::string& source) {
  const bool link = value.starts_with("tcp://") && source.starts_with("WALRUS_");
  return link ? "; Kubernetes sets it for a Service of that name: say enableServiceLinks: false" : "";
}

/// A setting that accepts many values also accepts a comma-separated list, from any source.
std::vector<std::string> each_value(const Setting& setting, const Given& given) {
  if (!setting.many || setting.keeps_commas) return given.values;
  std::vector<std::string> values;
  for (const std::string& list : given.values) {
    if (list.empty()) values.emplace_back();  // to be refused
    std::istringstream parts(list);
    for (std::string part; std::getline(parts, part, ',');) values.push_back(trimmed(part));
  }
  return values;
}

Status assign_all(Config& config, const Setting& setting, const Given& given) {
  for (const std::string& value : each_value(setting, given)) {
    const Result<std::string> plain = as_plain_number(value, setting.unit());
    const Status assigned = plain ? setting.assign(config, *plain) : fail(plain.error());
    if (assigned) continue;
    return fail(ErrorCode::kInvalidArgument,
                given.source + ": " + assigned.error().detail + hint_for(value, given.source));
  }
  return {};
}

/// If version 0.1 parsed the path differently and the data is there, uses that directory instead of starting empty.
void keep_former_directory(Config& config, const Given& given) {
  if (given.former.empty()) return;
  Config former = config;
  former.data_dir = given.former;
  std::error_code ignored;
  if (std::filesystem::exists(config.node_directory(), ignored)) return;
  if (!std::filesystem::exists(former.node_directory(), ignored)) return;
  config.warnings.push_back(
      fmt::format("{} is {}, but this node's data lies in {}, as version 0.1 read it: going on "
                  "there; stop the node and rename that directory to change it",
                  given.source, config.data_dir, former.data_dir));
  config.data_dir = former.data_dir;
}

bool is_every_address(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

Status check_kafka(const Config& config) {
  WALRUS_ASSIGN(const auto listeners, kafka_listeners(config));
  if (listeners.empty()) return {};
  if (std::cmp_less_equal(config.node_id.value(), std::numeric_limits<std::int32_t>::max())) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("--node-id {}: the Kafka protocol has no number above {} for a node; leave out --kafka-port, "
                          "or use a new node with a lower one",
                          config.node_id, std::numeric_limits<std::int32_t>::max()));
}

Status read_restore_flags(const CommandLine& line, Config& config) {
  const auto wrong = [](std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); };
  const auto location = object_store::canonical_location(*line.restore_from);
  if (!location) return wrong("--restore-from: " + location.error().detail);
  if (!config.bucket.location.empty() && config.bucket.location != *location) {
    return wrong("--restore-from and --bucket differ: a restored cluster reads its records from its bucket");
  }
  if (line.force_new_cluster) {
    return wrong("--restore-from and --force-new-cluster each begin a new cluster: give only one of them");
  }
  const auto at_ms = protocol::parse_typed_time(line.restore_at);
  if (!at_ms) return wrong("--at: " + at_ms.error().detail);
  const auto timeline = backup::parse_timeline(line.timeline);
  if (!timeline && !line.timeline.empty()) return wrong("--timeline: walrus-cli bucket list shows the ids");
  config.bucket.location = *location;
  config.restore = RestoreFlags{.again = line.restore_again,
                                .at_ms = *at_ms,
                                .timeline = timeline.value_or(0),
                                .drill = line.drill || !config.test_copy.empty(),
                                .names_checkpoint = protocol::is_checkpoint_name(line.restore_at)};
  return {};
}

}  // namespace

std::string Config::node_directory() const { return fmt::format("{}/node_{}", data_dir, node_id); }

std::string Config::peer_address(std::uint16_t port) const {
  return net::join_address(advertised_host(), raft_advertise_port != 0 ? raft_advertise_port : port);
}

const std::string& Config::advertised_client_host() const {
  if (!client_advertise_host.empty()) return client_advertise_host;
  return is_every_address(client_host) ? advertised_host() : client_host;
}

std::string describe_origins(const Config& config) {
  std::string text;
  for (const Origin& origin : config.origins) {
    text +=
        fmt::format("{:<28}  {:<30}  {}\n", origin.name, origin.value.empty() ? "none" : origin.value, origin.source);
  }
  for (const std::string& warning : config.warnings) text += "warning: " + warning + "\n";
  return text;
}

std::string Config::advertised_kafka_address() const {
  const std::string& advertised = kafka_advertise.empty() ? kafka_host : kafka_advertise;
  return net::split_address(advertised) ? advertised : net::join_address(advertised, kafka_port);
}

std::string unquoted(const std::string& text) {
  const std::string value = trimmed(text);
  const bool quoted = value.size() >= 2 && value.front() == value.back() && (value[0] == '"' || value[0] == '\'');
  return quoted ? value.substr(1, value.size() - 2) : value;
}

Environment process_environment() {
  return [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    if (value == nullptr) return std::nullopt;
    return value;
  };
}

Result<std::variant<Config, Information>> read_config(const std::vector<std::string>& arguments,
                                                      const Environment& environment) {
  WALRUS_ASSIGN(CommandLine line, parse_arguments(arguments));
  if (line.information) return std::move(*line.information);
  if (!line.config_file) {
    line.config_file = environment(kConfigVariable).transform(unquoted);
    if (line.config_file == "") line.config_file.reset();
  }
  Config config;
  config.force_new_cluster = line.force_new_cluster;
  config.check_only = line.check_only;
  config.admin_user = environment(kAdminUserVariable).value_or("");
  if (const auto token = environment(kJoinTokenVariable); token && !token->empty()) config.join_token = token;
  GivenSettings file;
  if (line.config_file) {
    WALRUS_ASSIGN(file, read_file(*line.config_file, config.warnings));
  }
  WALRUS_ASSIGN(const GivenSettings variables, read_environment(environment, file, line.flags));
  const auto is_given = [&](const char* name) {
    return line.flags.contains(name) || variables.contains(name) || file.contains(name);
  };
  const GivenSettings dev = line.dev ? dev_defaults(is_given("kafka-listeners")) : GivenSettings();
  config.temporary_data = line.dev && !is_given("data-dir");
  for (const Setting& setting : settings()) {
    config.origins.push_back({setting.name, setting.value.empty() ? "false" : setting.default_text, "default"});
    // Precedence; the values of different sources are not mixed.
    for (const GivenSettings* source : {&std::as_const(line.flags), &variables, &std::as_const(file), &dev}) {
      const auto given = source->find(setting.name);
      if (given == source->end()) continue;
      WALRUS_TRY(assign_all(config, setting, given->second));
      const std::string& from = given->second.source;
      config.origins.back() = {setting.name, fmt::to_string(fmt::join(each_value(setting, given->second), ", ")),
                               from.substr(0, from.rfind(": "))};
      if (setting.name == "data-dir") keep_former_directory(config, given->second);  // node-id is assigned before it
      break;
    }
  }
  size_settings(config, own_limits(), [&](const char* name) { return is_given(name) || dev.contains(name); });
  if (is_every_address(config.advertised_host())) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("--raft-host {}: no other node can connect to that; say how to reach this one with "
                            "--raft-advertise-host",
                            config.advertised_host()));
  }
  if (line.dev && (!config.join.empty() || line.force_new_cluster)) {
    return fail(ErrorCode::kInvalidArgument, "--dev is a single node, without --join or --force-new-cluster");
  }
  WALRUS_TRY(check_kafka(config));
  WALRUS_TRY(check_security(config, environment));
  if (line.restore_from) WALRUS_TRY(read_restore_flags(line, config));
  WALRUS_TRY(object_store::open_backend(config.bucket));  // only checks the settings
  return config;
}

}  // namespace walrus::server
