#include "server/mirror_tokens.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/environment.h"
#include "base/limits.h"
#include "base/text_file.h"

namespace walrus::server {
namespace {

/// Bounds the callbacks that wait for the provider's response: each connection to a silent source may leave one behind.
constexpr std::size_t kMaxWaitingLogins = 1'024;

oidc::ClientLogin client_of(const mirror::Credentials& credentials) {
  return {.token_url = credentials.token_url,
          .id = credentials.user,
          .secret = credentials.password,
          .scope = credentials.scope,
          .ca_file = credentials.token_ca};
}

/// A control character would end the token within the login's message.
Result<std::string> checked_token(std::string token, const std::string& origin) {
  const bool is_one_word = std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
  if (!token.empty() && is_one_word && token.size() <= limits::kMaxOidcTokenBytes) return token;
  return fail(ErrorCode::kRefused, origin + " has no access token");
}

}  // namespace

void MirrorTokens::get(const mirror::Credentials& credentials, Done done) {
  if (!credentials.token_file.empty()) {
    const auto text = read_text_file(credentials.token_file, 2 * limits::kMaxOidcTokenBytes);
    return done(text ? checked_token(without_quotes(*text), credentials.token_file) : fail(text.error()));
  }
  std::erase_if(entries_, [now = loop_.now()](const auto& one) {
    return one.second.waiting.empty() && now >= one.second.used_until;
  });
  const oidc::ClientLogin client = client_of(credentials);
  Entry& entry = entries_[client];
  if (loop_.now() < entry.used_until) return done(entry.token);
  if (entry.waiting.size() == kMaxWaitingLogins) {
    return done(fail(ErrorCode::kOverloaded, "too many logins wait for one"));
  }
  entry.waiting.push_back(std::move(done));
  if (entry.waiting.size() > 1) return;
  auto respond =
      guard_.wrap([this, client](const Result<oidc::AccessToken>& response) { on_response(client, response); });
  entry.request = std::jthread([&loop = loop_, client, respond](const std::stop_token& stop) {
    loop.post([respond, response = oidc::request_token(client, stop)]() mutable { respond(response); });
  });
}

void MirrorTokens::on_response(const oidc::ClientLogin& client, const Result<oidc::AccessToken>& response) {
  const Result<std::string> token =
      response ? checked_token(response->text, "the response of " + client.token_url) : fail(response.error());
  Entry& entry = entries_.at(client);
  if (token) {
    entry.token = *token;
    entry.used_until = loop_.now() + std::chrono::milliseconds(response->lifetime) / 2;
  }
  for (Done& done : std::exchange(entry.waiting, {})) done(token);
}

void MirrorTokens::forget(const mirror::Credentials& credentials) {
  if (const auto entry = entries_.find(client_of(credentials)); entry != entries_.end()) entry->second.used_until = {};
}

}  // namespace walrus::server
