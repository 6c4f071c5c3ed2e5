// The fetch session of one connection (KIP-227). It remembers the partitions that the client reads, so that requests
// and responses list only those that have changed. It ends with the connection, or when the client starts a new one.
//
// The connection sends one Fetch at a time: begin(), then end() with its response. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/ids.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/fetch.h"

namespace walrus::kafka {

/// Over all sessions of a shard; each uses about 250 bytes. At the limit a client continues without a session.
inline constexpr std::size_t kMaxSessionPartitions = 200'000;

class FetchSession {
 public:
  FetchSession() = default;
  FetchSession(const FetchSession&) = delete;
  FetchSession& operator=(const FetchSession&) = delete;
  ~FetchSession() { close(); }

  struct Begun {
    KafkaError error = KafkaError::kNone;  ///< of the whole request
    /// All partitions to be read, if they are not just those of the request. Valid until the next call.
    std::optional<std::vector<FetchRequest::Topic>> topics = {};
  };
  /// `by_id`: the request names topics by id. `fresh_id`: above 0. `in_shard` counts the partitions of all sessions.
  Begun begin(const FetchRequest& request, bool by_id, std::int32_t fresh_id, std::shared_ptr<std::size_t> in_shard);

  /// Removes what the client already knows from the response. REQUIRES: it has the partitions of begin(), in order.
  void end(FetchResponse& response);

 private:
  struct Entry {
    std::string topic;
    Uuid topic_id;
    FetchRequest::Partition partition_request;
    std::int64_t sent_high_watermark = -1;
    std::int64_t sent_last_stable = -1;
    std::int64_t sent_start_offset = -1;
  };
  using Key = std::tuple<std::int32_t, Uuid, std::string_view>;
  enum class ResponseKind : std::uint8_t { kWithoutSession, kFull, kIncremental };

  /// Returns false and closes the session when kMaxSessionPartitions is reached.
  bool update(const FetchRequest& request);
  std::vector<FetchRequest::Topic> all_topics() const;
  void close();

  std::int32_t id_ = 0;  // 0: there is no session
  std::int32_t next_epoch_ = 0;
  bool by_id_ = false;
  ResponseKind response_kind_ = ResponseKind::kWithoutSession;
  std::list<Entry> entries_;                          // in the order in which they are read
  std::map<Key, std::list<Entry>::iterator> by_key_;  // the keys view the names in entries_
  std::shared_ptr<std::size_t> in_shard_;
};

}  // namespace walrus::kafka
