// Finds the share sessions of all connections of a shard. A member may acknowledge through another connection than that
// of its session, as franz-go 1.21 does. Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace walrus::access {
class Authorizer;
}  // namespace walrus::access

namespace walrus::kafka {

class ShareSession;

class ShareSessionIndex {
 public:
  using Name = std::pair<std::string, std::string>;  ///< group and member
  struct Entry {
    const access::Authorizer* authorizer = nullptr;
    std::weak_ptr<ShareSession> session;
  };

  /// Replaces an earlier session of the member.
  void add(const Name& name, Entry entry) { entries_.insert_or_assign(name, std::move(entry)); }
  /// A session of the member has been destroyed.
  void remove_expired(const Name& name) {
    const auto found = entries_.find(name);
    if (found != entries_.end() && found->second.session.expired()) entries_.erase(found);
  }
  std::optional<Entry> find(const Name& name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  std::map<Name, Entry> entries_;
};

}  // namespace walrus::kafka
