#include "stats/connection_rates.h"

#include <algorithm>

namespace walrus::stats {

void ConnectionRates::expire(io::TimePoint now) {
  std::erase_if(listings_, [now](const Listing& listing) { return now - listing.at > kMaxInterval; });
}

void ConnectionRates::add_to(std::span<Connection> connections, io::TimePoint now) {
  expire(now);
  if (listings_.empty() || now - listings_.back().at >= kMinInterval) {
    Listing& listing = listings_.emplace_back(Listing{.at = now, .received_and_sent = {}});
    for (const Connection& one : connections) {
      listing.received_and_sent[one.id()] = {one.received_bytes(), one.sent_bytes()};
    }
    if (listings_.size() > 2) listings_.pop_front();
  }
  if (listings_.size() < 2) return;
  const Listing& earlier = listings_.front();
  const double seconds = std::chrono::duration<double>(now - earlier.at).count();
  const auto rate = [seconds](std::uint64_t bytes, std::uint64_t before) {
    return static_cast<std::uint64_t>(static_cast<double>(bytes - std::min(bytes, before)) / seconds);
  };
  for (Connection& one : connections) {
    const auto found = earlier.received_and_sent.find(one.id());
    const bool is_new = found == earlier.received_and_sent.end();
    one.set_received_per_second(rate(one.received_bytes(), is_new ? 0 : found->second.first));
    one.set_sent_per_second(rate(one.sent_bytes(), is_new ? 0 : found->second.second));
  }
}

}  // namespace walrus::stats
