#include "cli/profile.h"

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include "base/text_file.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/table.h"
#include "client/answer.h"
#include "settings/config_file.h"

namespace walrus::cli {
namespace {

struct ProfileKey {
  std::string_view name;
  std::optional<std::string> ConnectionConfig::* member;
};
constexpr ProfileKey kProfileKeys[] = {{"addr", &ConnectionConfig::addresses},
                                       {"tls-ca", &ConnectionConfig::ca},
                                       {"tls-cert", &ConnectionConfig::certificate},
                                       {"tls-key", &ConnectionConfig::key},
                                       {"user", &ConnectionConfig::user},
                                       {"password", &ConnectionConfig::password},
                                       {"password-file", &ConnectionConfig::password_file},
                                       {"mechanism", &ConnectionConfig::mechanism},
                                       {"token-file", &ConnectionConfig::token_file}};

std::string folder() {
  const char* const configuration = std::getenv("XDG_CONFIG_HOME");
  if (configuration != nullptr && *configuration != '\0') return std::string(configuration) + "/walrus";
  const char* const home = std::getenv("HOME");
  return std::string(home != nullptr ? home : "") + "/.config/walrus";
}

/// Like ssh's warning about its key files.
void warn_if_readable_by_others(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0 || (file.st_mode & (S_IRGRP | S_IROTH)) == 0) return;
  print_error(fmt::format("others can read {}, which has a password in it; chmod 600 keeps them out", path));
}

}  // namespace

client::Result<ConnectionConfig> parse_profile(std::string_view text) {
  const auto lines = settings::parse_config_file(text);
  if (!lines) return client::invalid_request(lines.error().detail);
  ConnectionConfig config;
  for (const settings::ConfigLine& line : *lines) {
    const std::string value = fmt::format("{}", fmt::join(line.values, ","));
    if (line.name == "tls") {
      config.tls = value != "false" && value != "0" && value != "no" && value != "off";
      continue;
    }
    const auto* const entry = std::ranges::find(kProfileKeys, line.name, &ProfileKey::name);
    if (entry == std::end(kProfileKeys)) {
      return client::invalid_request(fmt::format("line {}: a profile has no '{}'", line.number, line.name));
    }
    config.*entry->member = value;
  }
  return config;
}

client::Result<ConnectionConfig> read_profile(const std::string& name) {
  const std::string path = fmt::format("{}/{}.toml", folder(), name.empty() ? "default" : name);
  if (name.contains('/')) return client::invalid_request("a profile is a name, without a folder: " + name);
  std::error_code ignored;
  if (name.empty() && !std::filesystem::exists(path, ignored)) return ConnectionConfig{};
  const auto text = read_text_file(path);
  if (!text) return client::invalid_request("profile " + text.error().detail);
  auto config = parse_profile(*text);
  if (!config) return client::invalid_request(fmt::format("profile {} {}", path, config.error().text));
  if (config->password) warn_if_readable_by_others(path);
  return config;
}

ExitStatus list_profiles(bool as_json) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator file(folder(), error), end; !error && file != end; file.increment(error)) {
    if (file->path().extension() == ".toml") names.insert(file->path().stem());
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return report(ExitStatus::kRefused, fmt::format("{} cannot be read: {}", folder(), error.message()));
  }
  if (names.empty()) print_error(fmt::format("there are no profiles; each is a file {}/NAME.toml", folder()));
  OrderedJson all = OrderedJson::array();
  std::vector<TableRow> rows{{"PROFILE", "ADDRESS", "USER", "CERTIFICATE", "TOKEN FILE"}};
  for (const std::string& name : names) {
    const auto config = read_profile(name);
    if (!config) {
      print_error(config.error().text);
      continue;
    }
    OrderedJson row{{"name", name}};
    rows.push_back({name});
    for (const auto& [key, value] :
         {std::pair("addr", config->addresses), std::pair("user", config->user),
          std::pair("tls_cert", config->certificate), std::pair("token_file", config->token_file)}) {
      row[key] = value ? OrderedJson(*value) : OrderedJson();
      rows.back().push_back(value.value_or("-"));
    }
    all.push_back(std::move(row));
  }
  const ExitStatus printed = as_json ? print_json(all) : print_text(table_text(rows));
  return all.size() == names.size() ? printed : ExitStatus::kRefused;
}

void complete(ConnectionConfig& config, const ConnectionConfig& from) {
  // One kind of login replaces the profile's other kind.
  if (config.user && !config.token_file) config.token_file = "";
  if (!config.user && !config.token_file.value_or("").empty()) config.user = "";
  // A profile's password is used only for the profile's own user.
  const bool same_user = !config.user || config.user == from.user;
  const bool has_password = config.password || config.password_file;
  for (const ProfileKey& entry : kProfileKeys) {
    const bool secret = entry.member == &ConnectionConfig::password || entry.member == &ConnectionConfig::password_file;
    if (!(config.*entry.member) && (!secret || (same_user && !has_password))) config.*entry.member = from.*entry.member;
  }
  if (!config.tls) config.tls = from.tls;
}

}  // namespace walrus::cli
