// Finds out who makes a request: by its Authorization header, else by the connection's certificate.
//
// A password or a provider's token is checked once for a connection, as long as the same header follows. Loop thread
// only.
#pragma once

#include <memory>
#include <string>

#include "http/exchange.h"
#include "net/client/client_user.h"

namespace walrus::http {

class Identity {
 public:
  Identity(Context& context, net::ClientSession& session) : context_(context), user_(&context.access, session) {}

  void introduce(const net::Introduction& introduction);
  /// The caller of the last request.
  const std::shared_ptr<access::Caller>& caller() const { return user_.caller(); }
  bool uses_tls() const { return of_connection_.encrypted; }
  bool has_certificate() const { return of_connection_.logged_in(); }
  std::size_t max_head_bytes() const;

  /// kLoginFailed for wrong credentials; caller() then falls back to the connection's own identity.
  io::Flow<Status> identify(const Request& request);
  io::Flow<Status> log_in(const Request& request, std::string user, std::string password);
  io::Flow<Status> sign_in(const Request& request, access::IdentityProvider::SignIn sign_in);

  /// Secrets must not cross the network in the clear.
  Status check_private(const Request& request) const;

 private:
  io::Flow<Status> log_in_by_own_token(std::string token);

  Context& context_;
  net::ClientUser user_;
  access::Caller of_connection_;
  std::string verified_;  // the header with the password or token that caller() has logged in with
};

/// The token of a request; empty without one.
std::string bearer_token(const Request& request);

}  // namespace walrus::http
