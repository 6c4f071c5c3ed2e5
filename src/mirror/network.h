// How mirrors reach the brokers of their sources: over TCP in walrusd, and in memory in the simulator. One for each
// loop; loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "mirror/credentials.h"

namespace walrus::mirror {

/// One connection. Its destruction closes it.
class Link {
 public:
  using Done = std::move_only_function<void(Result<std::string>)>;
  virtual ~Link() = default;
  /// Sends a frame and receives one; neither has its length in front. Only one exchange may run at a time, and none
  /// after an error. There is no timeout. `done` never runs within the call, and may destroy the link.
  virtual void exchange(std::string request, Done done) = 0;
};

class Network {
 public:
  virtual ~Network() = default;
  /// Reads the credentials file `name` anew. An empty name gives no TLS and no login.
  virtual Result<Credentials> credentials(const std::string& name) = 0;
  /// `address` is host:port. The first exchange makes the connection.
  virtual Result<std::unique_ptr<Link>> open(const std::string& address, const Credentials& credentials) = 0;
  /// An access token for OAUTHBEARER. `done` may run within the call. No error has a secret.
  virtual void token(const Credentials& credentials, std::move_only_function<void(Result<std::string>)> done) = 0;
  /// Call it when a source has refused the token, so that token() gets a new one.
  virtual void forget_token(const Credentials& credentials) = 0;
};

}  // namespace walrus::mirror
