// TLS and authentication settings of a client (docs/operating/security.md).
#pragma once

#include <functional>
#include <string>

namespace walrus::client {

struct Security {
  bool tls = false;           ///< always on for an address that begins with tls://
  std::string ca{};           ///< PEM file of the CA of the servers' certificates; empty: the system's CAs
  std::string certificate{};  ///< PEM file; empty: no client certificate
  std::string key{};          ///< PEM file; empty: the key is in the certificate's file
  std::string user{};         ///< empty: no login
  std::string password{};     ///< never leaves this program
  std::string mechanism = "SCRAM-SHA-256";  ///< or SCRAM-SHA-512, for a user with only that credential
  /// Returns the current OAuth token, in place of a user; needs TLS. Each connection calls it when it opens, and before
  /// a request at most once a second; it logs in again when the token has changed. Called from any thread; must not
  /// throw.
  std::function<std::string()> token{};
};

}  // namespace walrus::client
