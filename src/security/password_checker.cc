#include "security/password_checker.h"

#include <utility>

#include "base/limits.h"

namespace walrus::security {

PasswordChecker::PasswordChecker() : thread_([this] { run(); }) {}

PasswordChecker::~PasswordChecker() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  work_.notify_one();
  thread_.join();
}

std::string PasswordChecker::mark(const ScramCredential& credential, std::string_view password) const {
  return keyed_hash(key_, credential.stored_key + std::string(password));
}

bool PasswordChecker::is_known(const ScramCredential& credential, const std::string& shown) const {
  const auto known = known_.find(credential.stored_key);
  return known != known_.end() && equal_secrets(known->second, shown);
}

Status PasswordChecker::check(const std::string& address, ScramHash hash, ScramCredential credential,
                              std::string password, Done done) {
  const std::string shown = mark(credential, password);
  {
    const std::lock_guard lock(mutex_);
    if (!is_known(credential, shown)) {
      const auto row = waiting_.find(address);
      const bool row_is_full = row != waiting_.end() && row->second.size() >= limits::kMaxAddressPasswordChecks;
      if (row_is_full || waiting_checks_ >= limits::kMaxPasswordChecks) {
        return fail(ErrorCode::kOverloaded, "too many logins");
      }
      waiting_[address].push_back({hash, std::move(credential), std::move(password), std::move(done)});
      ++waiting_checks_;
      work_.notify_one();
      return {};
    }
  }
  done(true);
  return {};
}

PasswordChecker::Check PasswordChecker::take_next() {
  auto row = waiting_.upper_bound(last_address_);
  if (row == waiting_.end()) row = waiting_.begin();
  last_address_ = row->first;
  Check next = std::move(row->second.front());
  row->second.pop_front();
  if (row->second.empty()) waiting_.erase(row);
  --waiting_checks_;
  return next;
}

void PasswordChecker::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    work_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
    if (stopping_) return;
    Check next = take_next();
    const std::string shown = mark(next.credential, next.password);
    const bool known = is_known(next.credential, shown);  // it came in a burst with the first one
    lock.unlock();
    const bool right = known || knows_password(next.hash, next.credential, next.password);
    next.done(right);
    lock.lock();
    if (!right) continue;
    if (known_.size() >= limits::kMaxUsers) known_.clear();
    known_[next.credential.stored_key] = shown;
  }
}

}  // namespace walrus::security
