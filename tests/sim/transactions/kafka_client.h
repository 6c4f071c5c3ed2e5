// Sends Kafka requests, as bytes, to the handlers of simulated nodes. Like a real client it begins a connection with
// ApiVersions, and gives the connection up when a response does not come. It lives in the environment.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/flow.h"
#include "kafka_protocol/wire.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

using kafka::KafkaError;

bool is_flexible(std::int16_t key, std::int16_t version);
bool may_retry(KafkaError error);

struct KafkaRequest {
  std::int16_t key = 0;
  std::int16_t version = 0;
  std::string body;
  std::function<KafkaError(kafka::Reader)> on_response;
  std::string group = {};  ///< the request goes to this group's coordinator
  io::Duration timeout = std::chrono::milliseconds(1500);
};

/// `on_response` gets each response to the request, and returns the response's error.
template <class Response>
KafkaRequest kafka_request(std::int16_t key, std::int16_t version, const auto& message, auto on_response) {
  kafka::Writer writer(version, is_flexible(key, version));
  writer.message(message);
  std::string body(writer.flexible() ? 1 : 0, '\0');  // the header has no tagged fields
  for (const SharedBytes& piece : std::move(writer).finish()) body += piece.view();
  return {key, version, std::move(body), [on_response](kafka::Reader reader) {
            Response response;
            reader.message(response);
            WALRUS_ASSERT(reader.status() && reader.rest().empty());
            return on_response(response);
          }};
}

class KafkaClient {
 public:
  struct Connection;
  /// A request that is stuck in the network, on a connection that its client has given up.
  struct Delayed {
    std::shared_ptr<Connection> connection;
    KafkaRequest request;
  };

  explicit KafkaClient(SimCluster& cluster) : cluster_(cluster) {}
  KafkaClient(const KafkaClient&) = delete;
  KafkaClient& operator=(const KafkaClient&) = delete;
  ~KafkaClient();

  /// This share of the attempts arrives late, and an equal share loses its response.
  void set_mishaps(double share) { mishaps_ = share; }
  /// The node for the next requests, until one fails.
  void use(NodeId node) { node_ = node; }
  void use_any_node();
  void set_id(std::string id) { id_ = std::move(id); }
  /// False if the connection was never made, or either side has closed it.
  bool is_connected(NodeId node) const;
  /// The node's kernel resets the connection: a request in flight gets no response.
  void reset(NodeId node);

  /// One attempt. kRequestTimedOut without a response.
  io::Flow<KafkaError> attempt(KafkaRequest request);
  /// Repeats the request through any node as long as its error is retriable.
  io::Flow<KafkaError> call(KafkaRequest request);
  /// Sends both requests without waiting in between. Returns the error of the second.
  io::Flow<KafkaError> pipeline(KafkaRequest first, KafkaRequest second);

  io::Flow<Delayed> delay(KafkaRequest request);
  io::Flow<KafkaError> deliver(Delayed delayed);
  /// Delivers the request within a second. Nobody hears the response.
  void deliver_later(Delayed delayed);
  /// Attempts that got no response, so far.
  std::uint64_t unanswered() const { return unanswered_; }

 private:
  /// Null if the node does not respond.
  io::Flow<std::shared_ptr<Connection>> connect(NodeId node);
  io::Flow<std::shared_ptr<Connection>> connect_anywhere();
  io::Loop& loop() { return cluster_.world().environment(); }
  io::Random& random() { return cluster_.world().random(); }

  SimCluster& cluster_;
  NodeId node_;
  std::string id_;
  std::map<NodeId, std::shared_ptr<Connection>> connections_;
  std::vector<std::weak_ptr<Connection>> all_connections_;  // also those that were given up
  std::vector<io::Timer> late_;
  double mishaps_ = 0;
  std::uint64_t unanswered_ = 0;
};

}  // namespace walrus::sim
