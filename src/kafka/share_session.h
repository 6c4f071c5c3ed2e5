// A share session (KIP-932): the partitions from which one member of a share group fetches through one connection.
// Acknowledgements may also come through other connections (share_session_index.h).
//
// A partition is ready or watched. A fetch asks the ready partitions for records, in turn. A partition that has no more
// records is watched at its leader, and costs later fetches nothing until it is ready again.
//
// A record at its last delivery attempt must be the only record that the member has. So a partition with such a record
// next is asked by itself, once the member has finished all other records and it is this session's turn (share_turn.h).
// The member gets nothing more until it has finished that record.
//
// A session ends with its connection, and the records that it has on lease are released. They are not released when the
// node stops, because the member is still working on them. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "kafka/share_deliveries.h"
#include "kafka/share_session_index.h"
#include "kafka/share_turn.h"
#include "kafka_protocol/errors.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::kafka {

struct SessionPartitions;
struct Context;

class ShareSession : public std::enable_shared_from_this<ShareSession> {
 public:
  using Key = ShareDeliveries::Key;

  ShareSession(const Context& context, ShareSessionIndex::Name name);
  ShareSession(const ShareSession&) = delete;
  ShareSession& operator=(const ShareSession&) = delete;
  ~ShareSession();

  const std::string& group() const { return name_.first; }
  metadata::LeaseHolder holder() const { return holder_; }
  /// An error unless `epoch` is the next one, or opens or closes the session.
  KafkaError begin_request(std::int32_t epoch);
  /// The member has closed the session, or its connection is closed.
  bool ended() const { return ended_; }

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

  ShareDeliveries& deliveries() { return deliveries_; }
  bool has_last_attempt() const;
  ShareTurn& turn() { return turn_; }
  /// The partition's next record is at its last attempt.
  void note_last_attempt(const Key& key) {
    if (contains(key)) last_attempts_.insert(key);
  }
  bool awaits_last_attempt() const { return !last_attempts_.empty(); }
  /// Removes and returns a partition that was passed to note_last_attempt(). REQUIRES: awaits_last_attempt().
  Key take_last_attempt() { return last_attempts_.extract(last_attempts_.begin()).value(); }

  /// The member may have records of the partition on lease.
  void note_leases(const std::string& partition);
  const std::set<std::string>& leased_partitions() const { return leased_; }
  void on_disconnected();

 private:
  void clear();
  void wake();
  void release_leases();

  const Context& context_;
  const std::shared_ptr<SessionPartitions> shard_partitions_;
  const std::shared_ptr<ShareSessionIndex> index_;
  const ShareSessionIndex::Name name_;
  const metadata::LeaseHolder holder_;
  std::int32_t next_epoch_ = 0;
  std::set<Key> partitions_;
  std::set<Key> ready_;
  std::set<Key> watched_;  // partitions with a watch call in flight
  std::set<Key> last_attempts_;
  Key last_asked_;
  ShareDeliveries deliveries_;
  ShareTurn turn_;
  std::set<std::string> leased_;
  std::function<void()> on_ready_;
  bool ended_ = false;
  bool disconnected_ = false;
};

/// The sessions of one connection. Real clients open only one.
class ShareSessions {
 public:
  struct Found {
    std::shared_ptr<ShareSession> session;
    KafkaError error = KafkaError::kNone;
  };
  /// Opens, continues or removes the member's session, as the epoch of its request says.
  Found begin_request(const Context& context, const access::Authorizer* authorizer, const ShareSessionIndex::Name& name,
                      std::int32_t epoch);
  void on_disconnected();

 private:
  std::map<ShareSessionIndex::Name, std::shared_ptr<ShareSession>> sessions_;
};

}  // namespace walrus::kafka
