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

Status PasswordChecker::check(ScramHash hash, ScramCredential credential, std::string password, Done done) {
  const std::string shown = mark(credential, password);
  {
    const std::lock_guard lock(mutex_);
    const auto known = known_.find(credential.stored_key);
    if (known == known_.end() || !equal_secrets(known->second, shown)) {
      if (waiting_.size() >= limits::kMaxPasswordChecks) return fail(ErrorCode::kOverloaded, "too many logins");
      waiting_.push_back({hash, std::move(credential), std::move(password), std::move(done)});
      work_.notify_one();
      return {};
    }
  }
  done(true);
  return {};
}

void PasswordChecker::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    work_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
    if (stopping_) return;
    Check next = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    const bool right = knows_password(next.hash, next.credential, next.password);
    const std::string shown = right ? mark(next.credential, next.password) : std::string();
    next.done(right);
    lock.lock();
    if (!right) continue;
    if (known_.size() >= limits::kMaxUsers) known_.clear();
    known_[next.credential.stored_key] = shown;
  }
}

}  // namespace walrus::security
