#include "net/client/listener.h"

#include <boost/asio/post.hpp>

#include <optional>
#include <utility>

#include "base/assert.h"

namespace walrus::net {
namespace {

/// Max connections over the limit that are kept open to send them an error; any more are closed at once.
constexpr std::size_t kMaxRefused = 256;

}  // namespace

Listener::Listener(std::unique_ptr<TcpAcceptor> acceptor, std::vector<Shard> shards,
                   std::shared_ptr<ConnectionCount> count, std::size_t max_connections)
    : acceptor_(std::move(acceptor)),
      shards_(std::move(shards)),
      count_(std::move(count)),
      max_connections_(max_connections) {
  WALRUS_ASSERT(!shards_.empty());
}

void Listener::start() {
  acceptor_->start([this](AcceptedSocket accepted) { deal(std::move(accepted)); });
}

void Listener::deal(AcceptedSocket accepted) {
  const std::size_t open = count_->open.load(std::memory_order_relaxed);
  if (open >= max_connections_ + kMaxRefused) return;
  std::optional<Error> refusal;
  if (open >= max_connections_) refusal = Error{ErrorCode::kOverloaded, "too many connections"};
  count_->open.fetch_add(1, std::memory_order_relaxed);
  const Shard& shard = shards_[next_++ % shards_.size()];
  boost::asio::post(shard.sessions->context(), [shard, refusal = std::move(refusal),
                                                accepted = std::move(accepted)]() mutable {
    SessionGroup& sessions = *shard.sessions;
    sessions.adopt(std::move(accepted).take(sessions.context()), shard.make_protocol, std::move(refusal), shard.tls);
  });
}

}  // namespace walrus::net
