// SCRAM (RFC 5802, 7677): a client proves that it knows a password without sending it, and the server that it knows the
// user. What the server keeps does not let anybody log in.
//
// Client: first(), then reply() to the server's first message, then check() of its last. Server: ScramServer::begin()
// with the client's first message; the response is first(); then finish() with the client's last message.
//
// Passwords are used as raw bytes, as in Kafka. Failure: kLoginFailed, with a reason that names no secret. Pure,
// but for random_text(); any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "security/scram_credential.h"

namespace walrus::security {

/// For example "SCRAM-SHA-256".
std::string_view mechanism_name(ScramHash hash);
std::optional<ScramHash> scram_hash(std::string_view mechanism);

/// Lasts milliseconds, by design.
ScramCredential make_credential(ScramHash hash, std::string_view password, std::string_view salt,
                                std::uint32_t iterations);
/// Like make_credential(), with a random salt and the default number of iterations.
ScramCredential new_credential(ScramHash hash, std::string_view password);
/// Makes a credential from a password that the client has already salted, which is the slow part.
ScramCredential credential_of(ScramHash hash, std::string_view salted_password, std::string_view salt,
                              std::uint32_t iterations);
/// As slow as make_credential().
bool knows_password(ScramHash hash, const ScramCredential& credential, std::string_view password);
/// A fake credential that hides which users exist: a name always gets the same salt, and no password matches.
ScramCredential decoy_credential(ScramHash hash, std::string_view secret, std::string_view user,
                                 std::uint32_t iterations);
/// Whether the lengths are those of the hash, and the iterations within the bounds (limits.h).
bool well_formed(ScramHash hash, const ScramCredential& credential);

/// Cryptographically random bytes; random_text() returns them as base64.
std::string random_bytes(std::size_t count);
std::string random_text();

/// HMAC-SHA-256.
std::string keyed_hash(std::string_view key, std::string_view bytes);
/// Compares in constant time.
bool equal_secrets(std::string_view one, std::string_view other);

class ScramClient {
 public:
  ScramClient(ScramHash hash, std::string_view user, std::string password, std::string nonce = random_text());

  std::string first() const { return "n,," + bare_; }
  /// The response to the server's first message.
  Result<std::string> reply(std::string_view server_first);
  /// Whether the server has proved that it knows the user.
  Status check(std::string_view server_last) const;

 private:
  ScramHash hash_;
  std::string password_;
  std::string nonce_;
  std::string bare_;
  std::string server_signature_;
};

class ScramServer {
 public:
  /// Afterwards user() is known; pass that user's credential to first().
  static Result<ScramServer> begin(ScramHash hash, std::string_view client_first,
                                   const std::string& nonce = random_text());

  const std::string& user() const { return user_; }
  std::string first(ScramCredential credential);
  /// The server's last message; kLoginFailed when the password was wrong.
  Result<std::string> finish(std::string_view client_last) const;

 private:
  explicit ScramServer(ScramHash hash) : hash_(hash) {}

  ScramHash hash_;
  std::string user_;
  std::string nonce_;
  std::string binding_;      // the GS2 header of the client's first message, which its last repeats
  std::string client_bare_;  // the client's first message without that header
  std::string server_first_;
  ScramCredential credential_;
};

}  // namespace walrus::security
