// Clients of a simulated cluster, and what they know afterwards: which records are acknowledged, which may or may not
// be there, which surely are not.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

struct TopicClientsOptions {
  std::size_t producers = 4;
  std::size_t idempotent = 2;  ///< producers that try again until they know
  std::size_t kafka = 1;       ///< idempotent producers that use the Kafka protocol
  std::size_t waiting = 1;     ///< clients of the Kafka protocol without idempotence, which wait for the outcome
  std::size_t readers = 2;
  std::size_t topics = 3;
  /// A client gives up on a request that has no answer within this time. The default is longer than any bound of the
  /// product, because the run also checks that nothing hangs.
  io::Duration timeout = std::chrono::seconds(15);
  std::string name = "topic";  ///< the prefix of the topics' names, before their numbers
  std::size_t padding = 0;     ///< bytes after each record's text
};

/// What clients hear, when they hear it.
struct ClientEvents {
  /// A record was acknowledged, perhaps with its offset.
  std::function<void(const std::string& topic, const std::string& record, std::optional<std::uint64_t> offset)>
      acknowledged;
  std::function<void(const std::string& topic, const std::string& record)> delivered;
};

/// Each producer puts "<producer>:<number>" into its topic, one after the other, through a random node; an idempotent
/// one does so with PRODUCER and MPUT, or with batches of its own, and tries each until it hears that it is there, and
/// where. Each reader takes from a topic. A client that hears nothing for a while gives up on its request and goes on.
class TopicClients {
 public:
  TopicClients(SimCluster& cluster, TopicClientsOptions options);
  ~TopicClients();

  /// Registers the topics; false when that takes more than 30 virtual seconds.
  bool prepare();
  /// REQUIRES: both functions of `events` are set.
  void start(ClientEvents events);
  /// How long each client waits after an answer before its next request.
  void set_pause(io::Duration pause) { pause_ = pause; }
  static constexpr io::Duration kUsualPause = std::chrono::milliseconds(5);
  void begin_nothing_new();
  /// No new requests; what is in flight is given its time.
  void stop();

  /// The records of a topic, from its segments' copies, which must be equal, or from the bucket; in front of them those
  /// that expect_trim() has kept.
  Result<std::vector<std::string>> read_log(const std::string& name);
  /// The records before this offset, where a segment begins, are about to be trimmed. Saves them, to judge what clients
  /// know.
  Status expect_trim(const std::string& name, Offset before);

  /// What is wrong with the log as it is now, in words; empty when nothing is. All nodes must be up.
  std::string check();
  /// A restored cluster has a prefix of each topic, with all that was acknowledged before `since_ms`. After check().
  std::string check_restored(SimCluster& restored, std::int64_t since_ms);

  std::vector<std::string> topics() const;
  std::uint64_t acknowledged() const { return acknowledged_; }
  const std::string& last_acknowledged() const { return last_acknowledged_; }
  std::uint64_t unknown() const { return unknown_; }
  std::uint64_t refused() const { return refused_; }
  std::uint64_t delivered() const { return delivered_; }
  /// Counts the records that their producer or its node retried until their leader was replaced, and that were then
  /// found in the old leader's segment.
  std::uint64_t found_in_sealed() const { return found_in_sealed_; }
  /// The time since which some topic has had no PUT acknowledged; for liveness checks.
  io::TimePoint oldest_progress() const;

 private:
  class Client;
  class IdempotentClient;
  class KafkaClient;
  class WaitingClient;
  enum class Fate { kAcknowledged, kUnknown, kRefused };
  struct Record {
    std::string payload;
    Fate fate;
    std::optional<std::uint64_t> offset;  // as told to the client
    std::int64_t known_ms = 0;            // when the client learned the record's fate
  };
  struct Topic {
    std::string name;
    std::map<std::size_t, std::vector<Record>> sent;  // by producer, in order
    std::vector<std::string> taken;
    io::TimePoint progress;
    std::vector<std::string> trimmed = {};
    std::vector<std::string> log = {};  // as check() has read it
  };

  bool register_topic(const std::string& name);
  std::string check_topic(Topic& topic);

  SimCluster& cluster_;
  const TopicClientsOptions options_;
  ClientEvents events_;
  std::vector<Topic> topics_;
  std::vector<std::shared_ptr<Client>> clients_;
  std::string fault_;  // a violation that a client has seen
  bool running_ = false;
  io::TimePoint stopped_;
  io::Duration pause_ = kUsualPause;
  std::uint64_t acknowledged_ = 0;
  std::string last_acknowledged_;
  std::uint64_t unknown_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t found_in_sealed_ = 0;
};

}  // namespace walrus::sim
