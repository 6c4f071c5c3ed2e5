#include "net/peer/peer_lookup.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace walrus::net {
namespace {

constexpr auto kSlowLookup = std::chrono::milliseconds(200);
constexpr std::size_t kMaxKnownNames = 1'024;

}  // namespace

KnownAddresses::Known& KnownAddresses::entry(const std::string& host) {
  if (known_.size() >= kMaxKnownNames && !known_.contains(host)) known_.erase(known_.begin());
  return known_[host];
}

void KnownAddresses::note_lookup(const std::string& host, const NameLookup::Endpoints& endpoints) {
  Known now{.is_looked_up = true};
  for (const auto& endpoint : endpoints) now.addresses.push_back(endpoint.address());
  std::unique_lock lock(mutex_);
  const Known before = std::exchange(entry(host), now);
  lock.unlock();
  const bool is_new = !before.is_looked_up || !std::ranges::is_permutation(before.addresses, now.addresses);
  if (is_new && on_change_ && !endpoints.empty()) on_change_(host, now.addresses.front().to_string());
}

void KnownAddresses::note_caller(const std::string& host, const std::string& address) {
  boost::system::error_code malformed;
  const auto parsed = boost::asio::ip::make_address(address, malformed);
  if (malformed) return;
  const std::scoped_lock lock(mutex_);
  if (Known& known = entry(host); !known.is_looked_up) known.addresses = {parsed};
}

NameLookup::Endpoints KnownAddresses::recall(const std::string& host, std::uint16_t port, const std::string& why) {
  const std::scoped_lock lock(mutex_);
  NameLookup::Endpoints endpoints;
  const auto found = known_.find(host);
  if (found == known_.end()) return endpoints;
  for (const auto& address : found->second.addresses) endpoints.emplace_back(address, port);
  if (!endpoints.empty() && !std::exchange(found->second.is_logged, true)) {
    log::warn("cannot look up {} ({}): its last address {} is used", host, why, endpoints[0].address().to_string());
  }
  return endpoints;
}

void PeerLookup::start(const std::string& host, std::uint16_t port, NameLookup::Done done) {
  done_ = std::move(done);
  too_slow_ = loop_.after(kSlowLookup, [this, host, port] {
    if (auto last = known_.recall(host, port, "the name server is slow"); !last.empty()) finish(std::move(last));
  });
  lookup_.start(host, port, [this, host, port](const Result<NameLookup::Endpoints>& endpoints) {
    if (endpoints) {
      known_.note_lookup(host, *endpoints);
    } else if (auto last = known_.recall(host, port, endpoints.error().detail); !last.empty()) {
      return finish(std::move(last));
    }
    finish(endpoints);
  });
}

void PeerLookup::finish(const Result<NameLookup::Endpoints>& endpoints) {
  too_slow_.cancel();
  if (done_) std::exchange(done_, nullptr)(endpoints);
}

}  // namespace walrus::net
