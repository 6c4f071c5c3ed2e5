#include "http_client/url.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdint>

#include "base/text_encoding.h"

namespace walrus::http_client {
namespace {

bool is_unreserved(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-._~").contains(c);
}

}  // namespace

Result<Url> Url::parse(std::string_view text) {
  const auto wrong =
      fail(ErrorCode::kInvalidArgument, "it is https://HOST[:PORT] or http://HOST[:PORT], without user or query");
  Url url{.tls = lower_case(text).starts_with("https://")};
  if (!url.tls && !lower_case(text).starts_with("http://")) return wrong;
  text.remove_prefix(text.find("//") + 2);
  if (!std::ranges::all_of(text, [](char c) { return is_unreserved(c) || std::string_view("/:[]").contains(c); })) {
    return wrong;
  }
  while (text.ends_with('/')) text.remove_suffix(1);
  url.authority = lower_case(text.substr(0, text.find('/')));
  url.path = text.substr(url.authority.size());
  const std::size_t colon = url.authority.ends_with(']') ? std::string::npos : url.authority.rfind(':');
  const std::string usual_port = url.tls ? "443" : "80";
  url.host = url.authority.substr(0, colon);
  url.port = colon != std::string::npos ? url.authority.substr(colon + 1) : usual_port;
  if (url.port == usual_port) url.authority = url.host;
  if (url.host.starts_with('[') && url.host.ends_with(']')) url.host = url.host.substr(1, url.host.size() - 2);
  std::uint16_t port = 0;
  std::from_chars(url.port.data(), url.port.data() + url.port.size(), port);
  if (url.host.empty() || port == 0 || std::to_string(port) != url.port) return wrong;
  return url;
}

std::string url_encoded(std::string_view text, bool keep_slashes) {
  std::string encoded;
  for (const char c : text) {
    const bool stays = is_unreserved(c) || (keep_slashes && c == '/');
    encoded += stays ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return encoded;
}

std::string query_text(const Fields& query) {
  std::string text;
  for (const auto& [name, value] : query) {
    text += (text.empty() ? "" : "&") + url_encoded(name) + "=" + url_encoded(value);
  }
  return text;
}

}  // namespace walrus::http_client
