// A share session (KIP-932): the partitions from which one member of a share group fetches through one connection.
//
// A partition is ready or watched. A fetch asks the ready ones for records, in turn. One that has no more is watched at
// its leader, and costs later fetches nothing until it is ready again.
//
// A session ends with its connection, and the records that it has on lease are released. Not so when the node stops:
// the member is still at work then. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "kafka/errors.h"
#include "metadata/state/groups.h"

namespace walrus::kafka {

struct Context;

class ShareSession : public std::enable_shared_from_this<ShareSession> {
 public:
  using Key = std::pair<Uuid, std::int32_t>;  ///< topic id and index

  ShareSession(const Context& context, std::string group, std::string_view member);
  ShareSession(const ShareSession&) = delete;
  ShareSession& operator=(const ShareSession&) = delete;
  ~ShareSession() { clear(); }

  const std::string& group() const { return group_; }
  metadata::LeaseHolder holder() const { return holder_; }
  /// False unless `epoch` is the next one, or opens or closes the session.
  bool begin_request(std::int32_t epoch);

  std::size_t size() const { return partitions_.size(); }
  bool contains(const Key& key) const { return partitions_.contains(key); }
  /// False when the sessions of the shard have too many partitions.
  bool add(const Key& key);
  void forget(const Key& key);

  /// Up to `max` ready partitions; the next call begins after them.
  std::vector<Key> next_ready(std::size_t max);
  void make_all_ready() { ready_ = partitions_; }
  void watch(const Key& key, const std::string& partition);
  /// `on_ready` runs once, when a partition is ready or the session is closed. Null: nobody waits.
  void await_ready(std::function<void()> on_ready) { on_ready_ = std::move(on_ready); }

  /// The member may have records of the partition on lease.
  void note_leases(const std::string& partition);
  const std::set<std::string>& leased_partitions() const { return leased_; }
  void on_disconnected();

 private:
  void clear();
  void wake();
  void release_leases();

  const Context& context_;
  const std::shared_ptr<std::size_t> shard_partitions_;
  const std::string group_;
  const metadata::LeaseHolder holder_;
  std::int32_t next_epoch_ = 0;
  std::set<Key> partitions_;
  std::set<Key> ready_;
  std::set<Key> watched_;  // a call is in flight
  Key last_asked_;
  std::set<std::string> leased_;
  std::function<void()> on_ready_;
  bool closed_ = false;
};

/// The sessions of one connection. Clients have one.
class ShareSessions {
 public:
  struct Found {
    std::shared_ptr<ShareSession> session;
    KafkaError error = KafkaError::kNone;
  };
  /// Opens, continues or removes the member's session, as the epoch of its request says.
  Found begin_request(const Context& context, std::string_view group, std::string_view member, std::int32_t epoch);
  void on_disconnected();

 private:
  std::map<std::pair<std::string, std::string>, std::shared_ptr<ShareSession>> sessions_;  // by group and member
};

}  // namespace walrus::kafka
