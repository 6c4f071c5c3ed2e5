#include "cli/token_file.h"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <memory>
#include <mutex>
#include <utility>

#include "base/environment.h"
#include "base/text_encoding.h"
#include "base/text_file.h"
#include "client/answer.h"

namespace walrus::cli {
namespace {

/// Reads the token. The file has the token alone, perhaps after "Bearer", or the whole response of a token endpoint.
client::Result<std::string> token_in(const std::string& path) {
  constexpr std::string_view kScheme = "bearer ";
  const auto text = read_text_file(path);
  if (!text) return client::invalid_request("--token-file " + text.error().detail);
  std::string token = walrus::without_quotes(*text);
  if (token.starts_with('{')) {
    const auto json = nlohmann::json::parse(token, nullptr, false);
    const auto found = json.find("access_token");
    token = found != json.end() && found->is_string() ? found->get<std::string>() : "";
  }
  if (lower_case(token).starts_with(kScheme)) token.erase(0, kScheme.size());
  if (token.empty() || token.find_first_of(" \t\r\n") != std::string::npos) {
    return client::invalid_request("--token-file " + path +
                                   " must have a token in one line, or JSON with access_token");
  }
  return token;
}

}  // namespace

client::Result<std::function<std::string()>> open_token_file(const std::string& path) {
  struct Last {
    std::mutex mutex;
    std::string token;
  };
  const auto first = token_in(path);
  if (!first) return std::unexpected(first.error());
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return [token = *first] { return token; };  // a pipe
  const auto last = std::make_shared<Last>();
  last->token = *first;
  return [path, last] {
    const std::lock_guard lock(last->mutex);
    if (auto token = token_in(path)) last->token = *std::move(token);
    return last->token;
  };
}

}  // namespace walrus::cli
