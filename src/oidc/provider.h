// An OpenID Connect provider, as a node's logins use it (docs/internals/adr/0050).
//
// Happy path: a token's claims and signature are checked on a worker thread, without a request to the provider.
// If no key verifies the token, it waits for the next read of the keys, and is checked once more. Only then is it
// refused; if that read fails, the error is retriable. Authorization codes are exchanged on another thread, so a slow
// provider delays no check of a token.
#pragma once

#include <memory>
#include <string>

#include "access/token.h"
#include "oidc/settings.h"

namespace walrus::oidc {

class Provider final : public access::IdentityProvider {
 public:
  /// REQUIRES: check_settings() has passed. Does not wait for the provider.
  explicit Provider(Settings settings);
  /// Pending checks are dropped.
  ~Provider() override;

  void check(const std::string& address, std::string token, Done done) override;
  void sign_in(const std::string& address, SignIn sign_in, Done done) override;
  Result<std::string> sign_in_url() const override;

  /// Why the keys cannot be read; empty if they can.
  std::string error() const;

 private:
  struct Check;
  struct Threads;
  void enqueue(const std::shared_ptr<Check>& check);
  void verify(const std::shared_ptr<Check>& check);
  /// Exchanges the code for the tokens of `check`.
  Status redeem(const SignIn& sign_in, Check& check) const;

  const Settings settings_;
  const std::unique_ptr<Threads> threads_;
};

/// Reads the provider's keys once, for --check-config. Blocks.
Status try_provider(const Settings& settings);

}  // namespace walrus::oidc
