#include "security/password_checker.h"

#include <utility>

#include "base/limits.h"

namespace walrus::security {

PasswordChecker::PasswordChecker() : worker_(limits::kMaxPasswordChecks, limits::kMaxAddressPasswordChecks) {}

std::string PasswordChecker::fingerprint(const ScramCredential& credential, std::string_view password) const {
  return keyed_hash(key_, credential.stored_key + std::string(password));
}

bool PasswordChecker::is_known(const ScramCredential& credential, const std::string& presented) {
  const std::lock_guard lock(mutex_);
  const auto known = known_.find(credential.stored_key);
  return known != known_.end() && equal_secrets(known->second, presented);
}

void PasswordChecker::remember(const ScramCredential& credential, const std::string& presented) {
  const std::lock_guard lock(mutex_);
  if (known_.size() >= limits::kMaxUsers) known_.clear();
  known_[credential.stored_key] = presented;
}

Status PasswordChecker::check(const std::string& address, ScramHash hash, ScramCredential credential,
                              std::string password, Done done) {
  const std::string presented = fingerprint(credential, password);
  if (is_known(credential, presented)) {
    done(true);
    return {};
  }
  return worker_.post(address, [this, hash, presented, credential = std::move(credential),
                                password = std::move(password), done = std::move(done)]() mutable {
    // The password may have been verified while this check waited.
    const bool correct = is_known(credential, presented) || knows_password(hash, credential, password);
    if (correct) remember(credential, presented);
    done(correct);
  });
}

}  // namespace walrus::security
