#include "cli/profile.h"

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "base/text_file.h"
#include "cli/console.h"
#include "client/answer.h"
#include "settings/config_file.h"

namespace walrus::cli {
namespace {

struct Word {
  std::string_view name;
  std::optional<std::string> ConnectionWords::* member;
};
constexpr Word kWords[] = {{"addr", &ConnectionWords::addresses},
                           {"tls-ca", &ConnectionWords::ca},
                           {"tls-cert", &ConnectionWords::certificate},
                           {"tls-key", &ConnectionWords::key},
                           {"user", &ConnectionWords::user},
                           {"password", &ConnectionWords::password},
                           {"password-file", &ConnectionWords::password_file},
                           {"mechanism", &ConnectionWords::mechanism}};

std::string folder() {
  const char* const configuration = std::getenv("XDG_CONFIG_HOME");
  if (configuration != nullptr && *configuration != '\0') return std::string(configuration) + "/walrus";
  const char* const home = std::getenv("HOME");
  return std::string(home != nullptr ? home : "") + "/.config/walrus";
}

/// As ssh says it of its keys.
void warn_of_readers(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0 || (file.st_mode & (S_IRGRP | S_IROTH)) == 0) return;
  print_error(fmt::format("others can read {}, which has a password in it; chmod 600 keeps them out", path));
}

}  // namespace

client::Result<ConnectionWords> parse_profile(std::string_view text) {
  const auto lines = settings::parse_config_file(text);
  if (!lines) return client::invalid_request(lines.error().detail);
  ConnectionWords words;
  for (const settings::ConfigLine& line : *lines) {
    const std::string value = fmt::format("{}", fmt::join(line.values, ","));
    if (line.name == "tls") {
      words.tls = value != "false" && value != "0" && value != "no" && value != "off";
      continue;
    }
    const auto* const word = std::ranges::find(kWords, line.name, &Word::name);
    if (word == std::end(kWords)) {
      return client::invalid_request(fmt::format("line {}: a profile has no '{}'", line.number, line.name));
    }
    words.*word->member = value;
  }
  return words;
}

client::Result<ConnectionWords> read_profile(const std::string& name) {
  const std::string path = fmt::format("{}/{}.toml", folder(), name.empty() ? "default" : name);
  if (name.contains('/')) return client::invalid_request("a profile is a name, without a folder: " + name);
  std::error_code ignored;
  if (name.empty() && !std::filesystem::exists(path, ignored)) return ConnectionWords{};
  const auto text = read_text_file(path);
  if (!text) return client::invalid_request("profile " + text.error().detail);
  auto words = parse_profile(*text);
  if (!words) return client::invalid_request(fmt::format("profile {} {}", path, words.error().text));
  if (words->password) warn_of_readers(path);
  return words;
}

void complete(ConnectionWords& words, const ConnectionWords& from) {
  // A password belongs to its user: that of a profile is not for another one.
  const bool same_user = !words.user || words.user == from.user;
  const bool has_password = words.password || words.password_file;
  for (const Word& word : kWords) {
    const bool secret = word.member == &ConnectionWords::password || word.member == &ConnectionWords::password_file;
    if (!(words.*word.member) && (!secret || (same_user && !has_password))) words.*word.member = from.*word.member;
  }
  if (!words.tls) words.tls = from.tls;
}

}  // namespace walrus::cli
