#include "net/client/listener.h"

#include <boost/asio/post.hpp>

#include <optional>
#include <utility>

#include "base/assert.h"

namespace walrus::net {
namespace {

/// Max connections over the limit that are kept open to send them an error; any more are closed at once.
constexpr std::size_t kMaxRefused = 256;
/// Most starts end within this time of the first connection.
constexpr auto kMaxHoldTime = std::chrono::milliseconds(300);

}  // namespace

Listener::Listener(std::unique_ptr<TcpAcceptor> acceptor, std::vector<Shard> shards,
                   std::shared_ptr<ConnectionCount> count, std::size_t max_connections)
    : acceptor_(std::move(acceptor)),
      shards_(std::move(shards)),
      count_(std::move(count)),
      max_connections_(max_connections) {
  WALRUS_ASSERT(!shards_.empty());
}

void Listener::hold(io::Loop& loop) {
  holding_on_ = &loop;
  acceptor_->start([this](AcceptedSocket accepted) {
    if (holding_on_ == nullptr) return deal(std::move(accepted));
    if (held_.size() < kMaxRefused) held_.emplace_back(holding_on_->now() + kMaxHoldTime, std::move(accepted));
    if (!held_timer_.armed()) close_held();
  });
}

void Listener::close_held() {
  const io::TimePoint now = holding_on_->now();
  while (!held_.empty() && held_.front().until <= now) held_.pop_front();
  if (!held_.empty()) held_timer_ = holding_on_->after(held_.front().until - now, [this] { close_held(); });
}

void Listener::start() {
  if (std::exchange(holding_on_, nullptr) == nullptr) {
    return acceptor_->start([this](AcceptedSocket accepted) { deal(std::move(accepted)); });
  }
  held_timer_.cancel();
  for (Held& held : std::exchange(held_, {})) deal(std::move(held.socket));
}

void Listener::stop() {
  acceptor_->stop();
  held_.clear();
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
