#include "tests/sim/workloads/pipelined_producer.h"

#include <fmt/core.h>

#include <chrono>
#include <deque>
#include <utility>
#include <vector>

#include "io/admission.h"
#include "kafka/request.h"
#include "kafka_protocol/produce.h"
#include "storage/record_batch.h"
#include "tests/sim/transactions/kafka_client.h"

namespace walrus::sim {
namespace {

constexpr auto kLeaderLookupInterval = std::chrono::milliseconds(100);

}  // namespace

/// The node's side.
class PipelinedProducer::Connection final : public io::Admission::Sender,
                                            public std::enable_shared_from_this<Connection> {
 public:
  Connection(SimNode& node, io::Loop& environment, const std::string& id)
      : Sender(node.admission()), node_(node), node_id_(node.id()), loop_(node.loop()), environment_(environment) {
    caller_.client_id = id;
    caller_.connection = client_;
  }

  bool reaches(NodeId node) const { return node == node_id_ && !loop_.stopped(); }

  void send(KafkaRequest request) {
    loop_.post([self = shared_from_this(), request = std::move(request)]() mutable {
      if (self->is_closed_) return;
      self->socket_.push_back(std::move(request));
      self->on_turn();
    });
  }

  void close() {
    is_closed_ = true;
    socket_.clear();
    leave();
  }

 private:
  bool was_delayed() override { return client_->is_delayed.exchange(false); }
  std::string name() const override { return caller_.client_id; }

  void on_turn() override {
    while (!socket_.empty() && admit(socket_.front().body.size())) {
      const auto request = std::make_shared<KafkaRequest>(std::move(socket_.front()));
      socket_.pop_front();
      auto done = [self = shared_from_this(), request,
                   begun = loop_.now()](const Result<std::vector<SharedBytes>>& pieces) {
        if (!pieces) return;  // the node is gone
        self->finish(request->body.size(), self->loop_.now() - begun);
        self->respond(request, *pieces);
        if (!self->socket_.empty() && !self->is_waiting()) self->loop_.post([self] { self->on_turn(); });
      };
      kafka::handle_request(node_.kafka(), caller_, {.key = request->key, .version = request->version}, request->body,
                            done, nullptr);
    }
  }

  void respond(const std::shared_ptr<KafkaRequest>& request, const std::vector<SharedBytes>& pieces) {
    std::string body;
    for (std::size_t i = 1; i < pieces.size(); ++i) body += pieces[i].view();  // the first is the header
    environment_.post([self = shared_from_this(), request, body] {
      if (!self->is_closed_) request->on_response({body, request->version, true});
    });
  }

  SimNode& node_;  // exists as long as its loop runs
  const NodeId node_id_;
  io::SimLoop& loop_;
  io::Loop& environment_;
  const std::shared_ptr<const broker::ClientHandle> client_ = std::make_shared<const broker::ClientHandle>();
  kafka::Caller caller_{.user = std::make_shared<access::Caller>()};
  std::deque<KafkaRequest> socket_;
  bool is_closed_ = false;
};

PipelinedProducer::PipelinedProducer(SimCluster& cluster, Options options,
                                     std::function<void(Acknowledged)> on_acknowledged)
    : cluster_(cluster), options_(std::move(options)), on_acknowledged_(std::move(on_acknowledged)) {
  follow_leader();
}

PipelinedProducer::~PipelinedProducer() {
  if (connection_) connection_->close();
}

void PipelinedProducer::follow_leader() {
  io::Loop& environment = cluster_.world().environment();
  lookup_ = environment.after(kLeaderLookupInterval, [this] { follow_leader(); });
  const metadata::ViewPtr view = cluster_.newest_view();
  const NodeId leader = view->find_partition(*view->find_topic(options_.topic), options_.partition)->last().leader;
  if (!cluster_.is_up(leader) || (connection_ && connection_->reaches(leader))) return;
  if (connection_) connection_->close();
  pause_.cancel();
  connection_ = std::make_shared<Connection>(*cluster_.node(leader), environment, options_.id);
  for (std::size_t i = 0; i < options_.in_flight; ++i) send_next();
}

void PipelinedProducer::send_next() {
  const std::string name = fmt::format("{}-{}", options_.id, sent_++);
  storage::BatchBuilder builder;
  builder.add(name + std::string(options_.record_bytes, ' '), 1);
  const std::string batch = builder.finish(Offset(0));
  kafka::ProduceRequest request{.acks = -1, .timeout_ms = 30'000};
  request.topics.push_back(
      {.name = options_.topic,
       .partitions = {{.index = static_cast<std::int32_t>(options_.partition), .records = kafka::Bytes{batch}}}});
  const auto on_response = [this, name](const kafka::ProduceResponse& response) {
    const auto& result = response.topics.at(0).partitions.at(0);
    if (result.error != KafkaError::kNone) {
      std::exchange(connection_, nullptr)->close();
      return result.error;
    }
    on_acknowledged_({name, options_.partition, static_cast<std::uint64_t>(result.base_offset)});
    if (options_.pause == io::Duration(0)) {
      send_next();
    } else {
      pause_ = cluster_.world().environment().after(options_.pause, [this] { send_next(); });
    }
    return result.error;
  };
  connection_->send(kafka_request<kafka::ProduceResponse>(0, 9, request, on_response));
}

}  // namespace walrus::sim
