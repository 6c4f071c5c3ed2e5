// The fetch session of one connection (KIP-227). It remembers the partitions that the client reads, so that requests
// and responses list only those that have changed. It ends with the connection, or when the client starts a new one.
//
// A request reads only the partitions that are *due*. A partition that the client has read to its end gets a watch
// (broker/partition_watches.h), and is *idle* from the next request on, until the watch fires or the client seeks.
//
// A client without sessions that lists many quiet partitions gets an *implicit* session, which it knows nothing of.
// Each request replaces its partitions, and each response lists all of them, but only those that are due are read.
//
// The connection sends one Fetch at a time: begin(), due_topics() once or more, then end() with its response. Loop
// thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/ids.h"
#include "io/loop.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/fetch.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// The partitions of all fetch sessions of a shard, or of all share sessions.
struct SessionPartitions {
  std::size_t max = 0;
  std::size_t count = 0;
};

/// Idle partitions are read this often all the same. No watch fires when this node is cut off from a leader, and the
/// client needs the error to go elsewhere.
inline constexpr auto kIdlePartitionCheck = std::chrono::seconds(2);

/// Fewer quiet partitions cost less to read than to remember.
inline constexpr std::size_t kMinImplicitPartitions = 32;

class FetchSession {
 public:
  FetchSession() = default;
  FetchSession(const FetchSession&) = delete;
  FetchSession& operator=(const FetchSession&) = delete;
  ~FetchSession() { close(); }

  /// Returns the error of the whole request. `by_id`: the request names topics by id. `fresh_id`: above 0. `in_shard`
  /// counts the partitions of all sessions.
  KafkaError begin(const FetchRequest& request, bool by_id, std::int32_t fresh_id,
                   const std::shared_ptr<SessionPartitions>& in_shard);
  /// The request of begin() belongs to this session. Otherwise it is read as it is, and needs no other call.
  bool has_request() const { return response_kind_ != ResponseKind::kWithoutSession; }

  /// For each response, also without a session: how many of its partitions have records.
  void note_busy(std::size_t partitions) { busy_ = partitions; }

  void make_all_due();
  /// Makes all partitions due after kIdlePartitionCheck, or after on_access_change().
  void check_idle(io::TimePoint now);
  /// Users or ACLs have changed: the request that waits, and the next one, check all partitions.
  void on_access_change();
  /// The partitions to be read. The names are valid until the next begin().
  std::vector<FetchRequest::Topic> due_topics();
  std::size_t size() const { return by_key_.size(); }
  /// A partition has become due since due_topics().
  bool has_more_due() const { return has_more_due_; }
  /// `task` runs when has_more_due() becomes true, unless end() comes first.
  void when_more_due(io::Task task) { when_more_due_ = std::move(task); }

  /// See PartitionWatches::add().
  using StartWatch = std::function<std::shared_ptr<const void>(metadata::PartitionPtr, Offset end, io::Task moved)>;
  /// Removes what the client already knows from the response. `caught_up` has an element for each of its partitions:
  /// null, unless the client gets all records up to the high watermark. REQUIRES: the response has the partitions of
  /// the last due_topics(), in order.
  void end(FetchResponse& response, std::span<metadata::PartitionPtr> caught_up, const StartWatch& start_watch);

 private:
  struct Entry {
    std::string topic;
    Uuid topic_id;
    FetchRequest::Partition partition_request;
    std::int64_t sent_high_watermark = -1;
    std::int64_t sent_last_stable = -1;
    std::int64_t sent_start_offset = -1;
    std::shared_ptr<const void> watch = {};  ///< nothing has changed since these three were sent
    bool is_idle = false;
    bool is_listed = false;    ///< during update_implicit(): the request has it
    std::size_t position = 0;  ///< in `listed_`
  };
  using Entries = std::list<Entry>;
  using Key = std::tuple<std::int32_t, Uuid, std::string_view>;
  enum class ResponseKind : std::uint8_t { kWithoutSession, kFull, kIncremental, kImplicit };

  /// Returns false and closes the session at the shard's limit. The client continues without one.
  bool update(const FetchRequest& request);
  /// Null at `max_count` partitions in the shard.
  std::optional<Entries::iterator> find_or_add(const FetchRequest::Topic& topic, std::int32_t index,
                                               std::size_t max_count);
  void set_request(Entries::iterator entry, const FetchRequest::Partition& partition_request);
  void remove(Entries::iterator entry);
  void make_due(Entries::iterator entry);
  void find_idle();
  void on_moved(Entries::iterator entry);
  void note_more_due();
  /// Returns whether the client has to be told.
  static bool note_sent(Entry& entry, const FetchResponse::Partition& partition);
  void close();

  // fetch_session_implicit.cc
  void begin_implicit(const FetchRequest& request, bool by_id, const std::shared_ptr<SessionPartitions>& in_shard);
  bool update_implicit(const FetchRequest& request);
  /// `read` has an element for each of `listed_`: null, unless the partition was read.
  std::vector<FetchResponse::Topic> list_all(std::span<FetchResponse::Partition* const> read) const;

  std::int32_t id_ = 0;  // 0: there is no session
  std::int32_t next_epoch_ = 0;
  bool by_id_ = false;
  ResponseKind response_kind_ = ResponseKind::kWithoutSession;
  Entries due_;  // in the order in which they are read
  Entries idle_;
  std::map<Key, Entries::iterator> by_key_;  // the keys view the names in the entries
  std::vector<Entries::iterator> listed_;    // of an implicit session: all, in the order of the last request
  std::size_t busy_ = 0;                     // note_busy()
  std::int8_t isolation_ = 0;                // of an implicit session
  std::shared_ptr<SessionPartitions> in_shard_;
  bool has_more_due_ = false;
  io::Task when_more_due_;
  io::TimePoint next_check_{};
};

}  // namespace walrus::kafka
