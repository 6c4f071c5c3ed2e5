#include "net/client/listener.h"

#include <boost/asio/post.hpp>
#include <fmt/core.h>

#include <optional>
#include <utility>

#include "base/assert.h"
#include "base/refusal_log.h"
#include "protocol/refusal_texts.h"

namespace walrus::net {

Listener::Listener(std::unique_ptr<TcpAcceptor> acceptor, std::vector<Shard> shards,
                   std::shared_ptr<ConnectionCount> count, std::size_t max_connections, std::size_t max_refused)
    : acceptor_(std::move(acceptor)),
      shards_(std::move(shards)),
      count_(std::move(count)),
      max_connections_(max_connections),
      max_refused_(max_refused) {
  WALRUS_ASSERT(!shards_.empty());
}

void Listener::start() {
  acceptor_->start([this](AcceptedSocket accepted) { deal(std::move(accepted)); });
}

void Listener::deal(AcceptedSocket accepted) {
  const auto of_this_port = static_cast<std::size_t>(token_.use_count() - 1);
  const std::size_t open = of_this_port < guaranteed_ ? of_this_port : count_->open.load(std::memory_order_relaxed);
  if (open >= max_connections_) {
    log_refusal(fmt::format("new connections to port {} are refused: the limit is {}", port(), max_connections_));
  }
  if (open >= max_connections_ + max_refused_) return;
  std::optional<Error> refusal;
  if (open >= max_connections_) refusal = Error{ErrorCode::kOverloaded, protocol::kTooManyConnections};
  count_->open.fetch_add(1, std::memory_order_relaxed);
  const Shard& shard = shards_[next_++ % shards_.size()];
  boost::asio::post(shard.sessions->context(),
                    [shard, refusal = std::move(refusal), token = token_, accepted = std::move(accepted)]() mutable {
                      SessionGroup& sessions = *shard.sessions;
                      sessions.adopt(std::move(accepted).take(sessions.context()), shard.make_protocol,
                                     std::move(refusal), shard.tls, std::move(token));
                    });
}

}  // namespace walrus::net
