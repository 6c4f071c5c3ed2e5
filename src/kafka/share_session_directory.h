// Finds the share sessions of all shards of a node. A member may acknowledge through another connection than that of
// its session, as franz-go 1.21 does. Any thread.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace walrus::access {
class Authorizer;
}  // namespace walrus::access

namespace walrus::kafka {

struct Context;
class ShareSession;

class ShareSessionDirectory {
 public:
  using Name = std::pair<std::string, std::string>;  ///< group and member
  /// Only the context's loop may use these.
  struct Entry {
    const Context* context = nullptr;
    const access::Authorizer* authorizer = nullptr;
    std::weak_ptr<ShareSession> session;
  };

  /// Replaces an earlier session of the member.
  void add(const Name& name, Entry entry) {
    const std::scoped_lock lock(mutex_);
    entries_.insert_or_assign(name, std::move(entry));
  }
  /// A session of the member has been destroyed.
  void remove_expired(const Name& name) {
    const std::scoped_lock lock(mutex_);
    const auto found = entries_.find(name);
    if (found != entries_.end() && found->second.session.expired()) entries_.erase(found);
  }
  std::optional<Entry> find(const Name& name) const {
    const std::scoped_lock lock(mutex_);
    const auto found = entries_.find(name);
    return found == entries_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  mutable std::mutex mutex_;
  std::map<Name, Entry> entries_;
};

}  // namespace walrus::kafka
