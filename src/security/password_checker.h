// Checks plaintext passwords on a dedicated thread, because each check lasts milliseconds by design.
//
// A verified password is cached as a keyed hash until it changes, so that a thousand clients that reconnect at the same
// time are not delayed.
//
// Failure: kOverloaded at limits::kMaxPasswordChecks and kMaxAddressPasswordChecks. Any thread.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "base/result.h"
#include "security/fair_worker.h"
#include "security/scram.h"

namespace walrus::security {

class PasswordChecker {
 public:
  PasswordChecker();

  using Done = std::move_only_function<void(bool correct)>;
  /// `done` runs on the checker's thread, or before this returns.
  Status check(const std::string& address, ScramHash hash, ScramCredential credential, std::string password, Done done);

 private:
  bool is_known(const ScramCredential& credential, const std::string& presented);
  void remember(const ScramCredential& credential, const std::string& presented);
  /// A keyed hash for the cache; the password cannot be recovered from it.
  std::string fingerprint(const ScramCredential& credential, std::string_view password) const;

  const std::string key_ = random_bytes(32);
  std::mutex mutex_;
  std::map<std::string, std::string> known_;  // stored key -> fingerprint of the password
  FairWorker worker_;                         // ends first, and drops the pending checks
};

}  // namespace walrus::security
