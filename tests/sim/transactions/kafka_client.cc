#include "tests/sim/transactions/kafka_client.h"

#include "kafka/request.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::sim {

using namespace std::chrono_literals;

struct KafkaClient::Connection : broker::ClientHandle, std::enable_shared_from_this<Connection> {
  /// Runs in the environment, with nullopt if the node has closed the connection. It never runs if the node is gone.
  using Done = std::function<void(std::optional<std::string>)>;

  Connection(SimNode& to, io::Loop& from) : node(to), node_loop(to.loop()), environment(from) {}

  void send(const KafkaRequest& request, Done done = [](const auto&) {}) {
    const auto self = shared_from_this();
    auto respond = [self, done = std::move(done)](const Result<std::vector<SharedBytes>>& pieces) {
      std::optional<std::string> body;
      if (pieces) {
        body.emplace();
        for (std::size_t i = 1; i < pieces->size(); ++i) *body += (*pieces)[i].view();  // the first is the header
      }
      self->environment.post([done, body] { done(body); });
    };
    node_loop.post([self, request, respond] {
      if (!self->node.takes_clients()) return;
      self->caller.connection = self;
      kafka::handle_request(self->node.kafka(), self->caller, {.key = request.key, .version = request.version},
                            request.body, respond, nullptr);
    });
  }

  SimNode& node;  // exists as long as its loop runs
  io::SimLoop& node_loop;
  io::Loop& environment;
  kafka::Caller caller{.user = std::make_shared<access::Caller>()};
  bool given_up = false;
  Done in_flight = {};
};

bool is_flexible(std::int16_t key, std::int16_t version) {
  return version >= std::ranges::find(kafka::apis(), key, &kafka::Api::key)->first_flexible;
}

bool may_retry(KafkaError error) {
  using enum KafkaError;
  constexpr std::array kRetriable{kUnknownTopicOrPartition, kLeaderNotAvailable,        kNotLeaderOrFollower,
                                  kRequestTimedOut,         kCoordinatorLoadInProgress, kCoordinatorNotAvailable,
                                  kNotCoordinator,          kNotEnoughReplicas,         kConcurrentTransactions,
                                  kKafkaStorageError};
  return std::ranges::count(kRetriable, error) > 0;
}

/// A Produce that was queued when its node died owns its connection, which owns the queue.
KafkaClient::~KafkaClient() {
  for (const std::weak_ptr<Connection>& each : all_connections_) {
    const std::shared_ptr<Connection> connection = each.lock();
    if (connection && connection->node_loop.stopped()) connection->caller.produce_order.reset();
  }
}

void KafkaClient::use_any_node() {
  const std::vector<NodeId> up = cluster_.up();
  if (!up.empty()) node_ = up[random().below(up.size())];
}

bool KafkaClient::is_connected(NodeId node) const {
  const auto found = connections_.find(node);
  return found != connections_.end() && !found->second->given_up;
}

void KafkaClient::reset(NodeId node) {
  if (!is_connected(node)) return;
  const std::shared_ptr<Connection> connection = connections_.at(node);
  connection->given_up = true;
  if (connection->in_flight) loop().post([done = connection->in_flight] { done(std::nullopt); });
}

io::Flow<std::shared_ptr<KafkaClient::Connection>> KafkaClient::connect(NodeId node) {
  if (!cluster_.is_up(node)) co_return nullptr;
  std::shared_ptr<Connection>& connection = connections_[node];
  if (connection && !connection->given_up && !connection->node_loop.stopped()) co_return connection;
  connection = std::make_shared<Connection>(*cluster_.node(node), loop());
  connection->caller.client_id = id_;
  std::erase_if(all_connections_, [](const std::weak_ptr<Connection>& each) { return each.expired(); });
  all_connections_.push_back(connection);
  const KafkaRequest api_versions{
      .key = 18, .on_response = [](kafka::Reader) { return KafkaError::kNone; }, .timeout = 200ms};
  if (co_await deliver({connection, api_versions}) != KafkaError::kNone) co_return nullptr;
  co_return connection;
}

io::Flow<std::shared_ptr<KafkaClient::Connection>> KafkaClient::connect_anywhere() {
  for (;; use_any_node()) {
    if (auto connection = co_await connect(node_)) co_return connection;
    co_await io::delay(loop(), 20ms);
  }
}

io::Flow<KafkaError> KafkaClient::deliver(Delayed delayed) {
  const KafkaRequest& request = delayed.request;
  io::Timer timeout;
  const auto body = co_await io::completion<std::optional<std::string>>([&](auto done) {
    timeout = loop().after(request.timeout, [done] { done(std::nullopt); });
    delayed.connection->in_flight = done;
    delayed.connection->send(request, done);
  });
  delayed.connection->in_flight = nullptr;
  if (delayed.connection->caller.stay->is_over) delayed.connection->given_up = true;
  if (body) co_return request.on_response({*body, request.version, is_flexible(request.key, request.version)});
  delayed.connection->given_up = true;
  ++unanswered_;
  co_return KafkaError::kRequestTimedOut;
}

void KafkaClient::deliver_later(Delayed delayed) {
  delayed.connection->given_up = true;
  ++unanswered_;
  std::erase_if(late_, [](const io::Timer& timer) { return !timer.armed(); });
  const io::Duration latest = random().chance(0.5) ? 50ms : 1000ms;
  late_.push_back(loop().after(random().between(0ms, latest),
                               [delayed = std::move(delayed)] { delayed.connection->send(delayed.request); }));
}

io::Flow<KafkaError> KafkaClient::attempt(KafkaRequest request) {
  if (!cluster_.is_up(node_)) use_any_node();
  NodeId to = node_;
  if (!request.group.empty() && cluster_.is_up(to)) {
    to = metadata::coordinator_of(*cluster_.node(to)->kafka().metadata.view(), request.group);
  }
  const auto connection = co_await connect(to);
  if (!connection) co_return KafkaError::kRequestTimedOut;
  if (random().chance(mishaps_)) {
    deliver_later({connection, request});
    co_return KafkaError::kRequestTimedOut;
  }
  if (random().chance(mishaps_)) {
    connection->given_up = true;
    request.on_response = [](kafka::Reader) { return KafkaError::kRequestTimedOut; };
  }
  co_return co_await deliver({connection, request});
}

io::Flow<KafkaError> KafkaClient::call(KafkaRequest request) {
  for (auto backoff = 2ms;; backoff = std::min(2 * backoff, 200ms)) {
    const KafkaError error = co_await attempt(request);
    if (!may_retry(error)) co_return error;
    use_any_node();
    co_await io::delay(loop(), backoff);
  }
}

io::Flow<KafkaError> KafkaClient::pipeline(KafkaRequest first, KafkaRequest second) {
  const auto connection = co_await connect_anywhere();
  connection->send(first);
  co_return co_await deliver({connection, second});
}

io::Flow<KafkaClient::Delayed> KafkaClient::delay(KafkaRequest request) {
  const auto connection = co_await connect_anywhere();
  connection->given_up = true;
  co_return Delayed{connection, request};
}

}  // namespace walrus::sim
