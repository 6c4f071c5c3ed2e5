#include "tests/sim/sim_sources.h"

#include "io/callback_guard.h"
#include "kafka/request.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class SimLink final : public mirror::Link {
 public:
  SimLink(io::Loop& loop, SimNode& to) : loop_(loop), node_(to), node_loop_(to.loop()) {
    caller_->connection = connection_;
  }

  void exchange(std::string request, Done done) override {
    done_ = std::move(done);
    watch_node();
    auto respond = io::on_loop(loop_, guard_.wrap([this](const Result<std::vector<SharedBytes>>& pieces) {
      constexpr std::uint64_t kOneBreaksIn = 200;
      if (!pieces || loop_.random() % kOneBreaksIn == 0) return finish(fail(ErrorCode::kUnavailable, "reset"));
      std::string frame;
      for (const SharedBytes& piece : *pieces) frame += piece.view();
      finish(frame.substr(sizeof(std::uint32_t)));
    }));
    node_loop_.post([&node = node_, caller = caller_, request = std::move(request), respond]() mutable {
      if (!node.takes_clients()) return respond(Result<std::vector<SharedBytes>>(fail(ErrorCode::kShuttingDown)));
      std::string_view body = request;
      const kafka::RequestHeader header = kafka::take_header(body).value();
      kafka::handle_request(
          node.kafka(), *caller, header, body, [caller, respond](auto pieces) mutable { respond(std::move(pieces)); },
          nullptr);
    });
  }

 private:
  void watch_node() {
    if (node_loop_.stopped()) return finish(fail(ErrorCode::kUnavailable, "reset"));
    timer_ = loop_.after(300ms, [this] { watch_node(); });
  }
  void finish(Result<std::string> response) {
    timer_ = loop_.after(1ms * (loop_.random() % 40),
                         [this, response = std::move(response)] { std::exchange(done_, nullptr)(response); });
  }

  io::Loop& loop_;
  SimNode& node_;  // exists as long as its loop runs
  io::SimLoop& node_loop_;
  const std::shared_ptr<const broker::ClientHandle> connection_ = std::make_shared<const broker::ClientHandle>();
  std::shared_ptr<kafka::Caller> caller_ =
      std::make_shared<kafka::Caller>(kafka::Caller{.user = std::make_shared<access::Caller>()});
  Done done_;
  io::Timer timer_;
  io::CallbackGuard guard_;
};

}  // namespace

Result<std::unique_ptr<mirror::Link>> SimSources::open(const std::string& address, const mirror::Credentials&) {
  for (const NodeId id : source_ != nullptr ? source_->up() : std::vector<NodeId>()) {
    if (address == kafka_address_of(id)) return std::make_unique<SimLink>(loop_, *source_->node(id));
  }
  return fail(ErrorCode::kUnavailable, "connection refused");
}

}  // namespace walrus::sim
