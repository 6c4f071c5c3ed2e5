#include "object_store/refusal.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text_encoding.h"
#include "object_store/xml.h"

namespace walrus::object_store {
namespace {

constexpr std::size_t kMaxCodeBytes = 64;
constexpr std::size_t kMaxMessageBytes = 300;
constexpr std::size_t kMaxRefusalBytes = 64 << 10;

std::string without_secrets(std::string text, std::initializer_list<std::string_view> secrets, std::size_t max_bytes) {
  constexpr std::string_view kBlot = "***";
  constexpr std::size_t kShortestSecret = 4;  // a shorter one would be found in ordinary words
  for (const std::string_view secret : secrets) {
    if (secret.size() < kShortestSecret) continue;
    for (auto at = text.find(secret); at != std::string::npos; at = text.find(secret, at + kBlot.size())) {
      text.replace(at, secret.size(), kBlot);
    }
  }
  if (!is_utf8(text)) return {};
  text.resize(std::min(text.size(), max_bytes));
  while (!is_utf8(text) || text.ends_with('.')) text.pop_back();
  return printable(text);
}

}  // namespace

Refusal read_refusal(const http_client::Response& response, std::initializer_list<std::string_view> secrets) {
  const Xml xml = Xml::parse(std::string_view(response.body).substr(0, kMaxRefusalBytes)).value_or(Xml());
  const auto field = [&](const std::string& name, std::size_t max_bytes) {
    std::string text;
    for (const char* parent : {"/Error/", "/ErrorResponse/Error/", "/ErrorResponse/"}) {
      if (text.empty()) text = xml.first(parent + name);
    }
    return without_secrets(text, secrets, max_bytes);
  };
  Refusal refusal{.code = field("Code", kMaxCodeBytes), .text = fmt::format("status {}", response.status)};
  if (!refusal.code.empty()) refusal.text += " " + refusal.code;
  if (const std::string message = field("Message", kMaxMessageBytes); !message.empty()) refusal.text += ": " + message;
  if (const std::string id = field("RequestId", kMaxCodeBytes); !id.empty()) refusal.text += " (request " + id + ")";
  return refusal;
}

}  // namespace walrus::object_store
