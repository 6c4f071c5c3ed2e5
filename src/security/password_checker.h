// Checks passwords that were sent as they are, on a thread of its own: that takes milliseconds each, on purpose.
//
// Who has shown a password once is recognized by a keyed hash of it from then on, until it changes: so a thousand
// clients that come back at the same time are not held up.
//
// Addresses take turns, so that wrong passwords from one do not hold up the others.
//
// Failure: kOverloaded at limits::kMaxPasswordChecks and kMaxAddressPasswordChecks. Any thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>

#include "base/result.h"
#include "security/scram.h"

namespace walrus::security {

class PasswordChecker {
 public:
  PasswordChecker();
  /// Checks that wait are dropped.
  ~PasswordChecker();
  PasswordChecker(const PasswordChecker&) = delete;
  PasswordChecker& operator=(const PasswordChecker&) = delete;

  using Done = std::move_only_function<void(bool right)>;
  /// `done` runs on the checker's thread, or before this returns.
  Status check(const std::string& address, ScramHash hash, ScramCredential credential, std::string password, Done done);

 private:
  struct Check {
    ScramHash hash;
    ScramCredential credential;
    std::string password;
    Done done;
  };
  void run();
  /// The oldest check of the address after the last one's. REQUIRES: one waits; the mutex is held, as for the next.
  Check take_next();
  bool is_known(const ScramCredential& credential, const std::string& shown) const;
  /// Of what nobody who reads it can turn back into the password.
  std::string mark(const ScramCredential& credential, std::string_view password) const;

  const std::string key_ = random_bytes(32);
  std::mutex mutex_;
  std::condition_variable work_;
  std::map<std::string, std::deque<Check>> waiting_;  // by address; none is empty
  std::size_t waiting_checks_ = 0;
  std::string last_address_;
  std::map<std::string, std::string> known_;  // stored key: mark of the password
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace walrus::security
