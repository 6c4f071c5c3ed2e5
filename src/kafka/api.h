// The Kafka APIs that a node serves: one row for each, with its versions and its handler.
//
// A handler is a function `void answer_heartbeat(const Context&, const Caller&, const HeartbeatRequest&, Responder)`.
// It runs on the loop of the connection; the views of its request are valid only during the call. One that works in
// steps takes a `Kept<…Request>`, which owns its bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "access/gate.h"
#include "admin/topics.h"
#include "base/limits.h"
#include "io/loop.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/wire.h"
#include "kafka/responder.h"
#include "metadata/metadata_client.h"

namespace walrus::access {
class Login;
}  // namespace walrus::access
namespace walrus::broker {
class BatchWriter;
class LogReader;
}  // namespace walrus::broker
namespace walrus::producers {
class KafkaProducerIds;
}  // namespace walrus::producers

namespace walrus::coordinator {
class CoordinatorCalls;
}

namespace walrus::kafka {

class SlowLane;

struct Options {
  std::string address;                       ///< host:port that clients are told for this node
  admin::TopicDefaults topic_defaults = {};  ///< of topics that clients create
  bool creates_topics = true;                ///< that clients use and nobody has created
};

/// What the handlers of one shard's connections use. All of it outlives them.
struct Context {
  io::Loop& loop;
  metadata::MetadataClient& metadata;
  broker::BatchWriter& writer;
  SlowLane& slow_lane;
  broker::LogReader& reader;
  producers::KafkaProducerIds& producer_ids;
  coordinator::CoordinatorCalls& groups;
  NodeId self;
  Options options;
};

/// Who has sent a request.
struct Caller {
  std::string address;    ///< without the port
  std::string client_id;  ///< as the client says it
  /// The most that a Fetch may answer now.
  std::size_t max_reply_bytes = limits::kMaxReadBytes;
  /// Gone when the connection is closed.
  std::weak_ptr<const void> connection;
  const access::Gate* gate = nullptr;  ///< null: everybody may do everything
  std::shared_ptr<access::Caller> user = {};
  std::shared_ptr<access::Login> login = {};

  bool may(metadata::Operation operation, metadata::Resource resource,
           std::string_view name = metadata::kClusterName) const {
    return gate == nullptr || gate->may(*user, operation, resource, name);
  }
  /// The error names the right that is missing.
  Status check(metadata::Operation operation, metadata::Resource resource,
               std::string_view name = metadata::kClusterName) const {
    return gate == nullptr ? Status() : gate->check(*user, operation, resource, name);
  }
};

struct Api {
  using Handler = void (*)(const Context&, const Caller&, Reader&, Responder);
  std::int16_t key;
  std::string_view name;
  std::int16_t oldest;          ///< version served
  std::int16_t newest;          ///< likewise
  std::int16_t first_flexible;  ///< version whose lengths are compact, also when it is not served
  Handler handle;
};

/// All that are served, by key.
std::span<const Api> apis();
/// The same as clients are told.
ApiVersionsResponse served_versions(KafkaError error);

template <class Request>
using Kept = std::shared_ptr<const Request>;

}  // namespace walrus::kafka
