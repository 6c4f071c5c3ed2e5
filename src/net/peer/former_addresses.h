// Addresses that a node must not call, because it may be a copy and its original cluster may be there
// (server/copy_guard.h). Any thread, once ban() has returned.
#pragma once

#include <atomic>
#include <functional>
#include <set>
#include <string>
#include <utility>

namespace walrus::net {

class FormerAddresses {
 public:
  /// `on_lifted` runs at most once, on any thread.
  void ban(std::set<std::string> addresses, std::function<void()> on_lifted) {
    addresses_ = std::move(addresses);
    on_lifted_ = std::move(on_lifted);
  }
  bool is_banned(const std::string& address) const { return !lifted_ && addresses_.contains(address); }

  /// An original never calls its copy. So a caller at a former address shows that this node has only moved.
  void note_caller(const std::string& address) {
    if (is_banned(address) && !lifted_.exchange(true)) on_lifted_();
  }

 private:
  std::set<std::string> addresses_;
  std::function<void()> on_lifted_;
  std::atomic<bool> lifted_ = false;
};

}  // namespace walrus::net
