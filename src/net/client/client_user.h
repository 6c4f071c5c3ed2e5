// Who the client of one connection is, and what it may do: for both protocols. Without an access::AuthContext everybody
// may do everything.
//
// Loop thread of the session only.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "access/auth_context.h"
#include "net/client/client_protocol.h"

namespace walrus::net {

class ClientSession;

class ClientUser {
 public:
  /// `auth` may be null; it outlives the session.
  ClientUser(access::AuthContext* auth, ClientSession& session);

  void introduce(const Introduction& introduction);
  const std::shared_ptr<access::Caller>& caller() const { return caller_; }
  /// Whether requests have to be authorized.
  bool guarded() const { return auth_ != nullptr && (!auth_->authorizer.allows_all() || caller_->needs_login); }
  bool must_log_in() const { return guarded() && auth_->authorizer.needs_authentication(*caller_); }
  /// Null without an AuthContext.
  access::Authorizer* authorizer() const { return auth_ != nullptr ? &auth_->authorizer : nullptr; }

  /// Null without an AuthContext.
  const std::shared_ptr<access::Login>& login() const { return login_; }
  /// The login has given the client another name.
  void on_logged_in();
  /// The frame is too long for a client that has to log in.
  bool needs_login_for(std::size_t frame_bytes) const {
    return frame_bytes > limits::kMaxUnauthenticatedFrameBytes && must_log_in() &&
           frame_bytes > login_->max_message_bytes();
  }

 private:
  void apply_user_quota();
  /// Calls the session's on_access_change() when the token expires.
  void watch_expiry();

  access::AuthContext* auth_;
  ClientSession& session_;
  std::shared_ptr<access::Caller> caller_ = std::make_shared<access::Caller>();
  std::shared_ptr<access::Login> login_;
  io::Timer expiry_;
};

}  // namespace walrus::net
