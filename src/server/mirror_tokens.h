// The OAuth tokens with which one shard's mirrors log in to their sources.
//
// A token of a provider is requested on a helper thread, and used for half its lifetime. A token in a file is read at
// each login. Failure: the next login asks again. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "io/callback_guard.h"
#include "io/loop.h"
#include "mirror/credentials.h"
#include "oidc/requests.h"

namespace walrus::server {

class MirrorTokens {
 public:
  using Done = std::move_only_function<void(Result<std::string>)>;

  /// `loop` outlives this object. The destructor interrupts the requests, and waits for their threads.
  explicit MirrorTokens(io::Loop& loop) : loop_(loop) {}

  void get(const mirror::Credentials& credentials, Done done);
  void forget(const mirror::Credentials& credentials);

 private:
  struct Entry {
    std::string token;
    io::TimePoint used_until{};
    std::vector<Done> waiting;  // callbacks that wait for `request`
    std::jthread request;
  };

  void on_response(const oidc::ClientLogin& client, const Result<oidc::AccessToken>& response);

  io::Loop& loop_;
  std::map<oidc::ClientLogin, Entry> entries_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::server
