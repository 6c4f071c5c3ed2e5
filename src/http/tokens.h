// The bearer tokens with which the console stays logged in (docs/internals/adr/0029).
//
// A token is its issuer's node id and 256 random bits. The issuer keeps its hash in memory; other nodes ask the issuer,
// and remember the answer for a short time. A token carries the key of the password that it was issued for, so the
// authorizer ends it with that password; after a single sign-on it carries the expiry of the ID token.
//
// Failure: kLoginFailed, also while the issuer does not answer. Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/token.h"
#include "io/flow.h"
#include "io/transport.h"
#include "stats/service.h"

namespace walrus::http {

class Tokens {
 public:
  struct Owner {
    std::string user;
    std::string stored_key;
    access::TokenUserPtr signed_in = {};  ///< after a single sign-on, in place of the key
  };

  Tokens(io::Loop& loop, NodeId self, stats::CallNode call) : loop_(loop), self_(self), call_(std::move(call)) {}

  /// The node that has issued `token`; nothing for a token of another kind.
  static std::optional<NodeId> issuer_of(std::string_view token);

  std::string issue(Owner owner);
  io::Flow<Result<Owner>> find(std::string token) { return ask(std::move(token), false); }
  io::Flow<Result<Owner>> end(std::string token) { return ask(std::move(token), true); }

  /// Answers a TOKEN message, with which a node looks up or ends a token that this node has issued.
  Result<io::Message> handle(const io::Message& message);

 private:
  struct Entry {
    Owner owner;
    io::TimePoint expires;
  };
  using Table = std::map<std::string, Entry>;  // by hash

  io::Flow<Result<Owner>> ask(std::string token, bool ends);
  void add(Table& table, std::string hash, Entry entry);

  io::Loop& loop_;
  const NodeId self_;
  const stats::CallNode call_;
  Table issued_;
  Table remembered_;
};

}  // namespace walrus::http
