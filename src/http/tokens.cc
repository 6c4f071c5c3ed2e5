#include "http/tokens.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/limits.h"
#include "io/message.h"
#include "peer.pb.h"
#include "protocol/words.h"
#include "security/base64.h"
#include "security/scram.h"

namespace walrus::http {
namespace {

constexpr std::size_t kTokenBytes = 32;

std::string hash_of(std::string_view token) { return security::keyed_hash("token", token); }
std::unexpected<Error> ended_token() { return fail(ErrorCode::kLoginFailed, "the token is unknown, or has ended"); }

}  // namespace

/// A user's new token pushes out that user's oldest, so that nobody can push out everybody else's.
void Tokens::add(Table& table, std::string hash, Entry entry) {
  std::erase_if(table, [now = loop_.now()](const auto& one) { return one.second.expires <= now; });
  const auto of_user = [&](const auto& one) { return one.second.owner.user == entry.owner.user; };
  const bool user_is_full = std::cmp_greater_equal(std::ranges::count_if(table, of_user), limits::kMaxUserTokens);
  if (user_is_full || table.size() >= limits::kMaxTokens) {
    table.erase(std::ranges::min_element(
        table, {}, [&](const auto& one) { return std::pair(user_is_full && !of_user(one), one.second.expires); }));
  }
  table.insert_or_assign(std::move(hash), std::move(entry));
}

std::optional<NodeId> Tokens::issuer_of(std::string_view token) {
  const auto number = protocol::parse_number(token.substr(0, token.find('.')));
  return number ? std::optional(NodeId(*number)) : std::nullopt;
}

std::string Tokens::issue(Owner owner) {
  std::string token = fmt::format("{}.{}", self_, security::to_base64(security::random_bytes(kTokenBytes)));
  add(issued_, hash_of(token), {.owner = std::move(owner), .expires = loop_.now() + limits::kTokenLife});
  return token;
}

Result<io::Message> Tokens::handle(const io::Message& message) {
  WALRUS_ASSIGN(const auto question, io::parse_header<peer::Token>(message, peer::TOKEN));
  const auto found = issued_.find(question.hash());
  if (found == issued_.end() || found->second.expires <= loop_.now()) return fail(ErrorCode::kNotFound);
  peer::TokenReply reply;
  reply.set_user(found->second.owner.user);
  reply.set_stored_key(found->second.owner.stored_key);
  if (const access::TokenUserPtr& user = found->second.owner.signed_in) {
    reply.mutable_groups()->Add(user->groups.begin(), user->groups.end());
    reply.set_expires_ms(user->expires_ms);
  }
  if (question.end()) issued_.erase(found);
  return io::make_message(peer::TOKEN_REPLY, reply);
}

io::Flow<Result<Tokens::Owner>> Tokens::ask(std::string token, bool ends) {
  const auto issuer = issuer_of(token);
  if (!issuer) co_return ended_token();
  peer::Token question;
  question.set_hash(hash_of(token));
  question.set_end(ends);
  if (const auto known = remembered_.find(question.hash()); known != remembered_.end()) {
    if (!ends && known->second.expires > loop_.now()) co_return known->second.owner;
    remembered_.erase(known);
  }
  const auto reply = co_await io::completion<Result<io::Message>>(
      [&](auto done) { call_(*issuer, io::make_message(peer::TOKEN, question), done); });
  if (!reply && reply.error().code == ErrorCode::kNotFound) co_return ended_token();
  if (!reply) {
    co_return fail(ErrorCode::kLoginFailed,
                   fmt::format("node {}, which has issued the token, does not answer", *issuer));
  }
  WALRUS_CO_ASSIGN(const auto answer, io::parse_header<peer::TokenReply>(*reply, peer::TOKEN_REPLY));
  Owner owner{.user = answer.user(), .stored_key = answer.stored_key()};
  if (owner.stored_key.empty()) {
    owner.signed_in = std::make_shared<const access::TokenUser>(
        access::TokenUser{.name = owner.user,
                          .groups = {answer.groups().begin(), answer.groups().end()},
                          .expires_ms = answer.expires_ms()});
  }
  if (!ends && *issuer != self_) {
    add(remembered_, question.hash(), {.owner = owner, .expires = loop_.now() + limits::kTokenCacheTime});
  }
  co_return owner;
}

}  // namespace walrus::http
