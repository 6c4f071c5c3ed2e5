// Checks passwords that were sent as they are, on a thread of its own: that takes milliseconds each, on purpose.
//
// Who has shown a password once is recognized by a keyed hash of it from then on, until it changes: so a thousand
// clients that come back at the same time are not held up.
//
// Failure: kOverloaded when limits::kMaxPasswordChecks wait already. Any thread.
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
  Status check(ScramHash hash, ScramCredential credential, std::string password, Done done);

 private:
  struct Check {
    ScramHash hash;
    ScramCredential credential;
    std::string password;
    Done done;
  };
  void run();
  /// Of what nobody who reads it can turn back into the password.
  std::string mark(const ScramCredential& credential, std::string_view password) const;

  const std::string key_ = random_bytes(32);
  std::mutex mutex_;
  std::condition_variable work_;
  std::deque<Check> waiting_;
  std::map<std::string, std::string> known_;  // stored key: mark of the password
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace walrus::security
