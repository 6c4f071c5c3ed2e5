#include "server/outside_nodes.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "base/log.h"
#include "base/text_encoding.h"

namespace walrus::server {
namespace {

/// All nodes of --join have just responded, and they ask to join several times a second.
constexpr auto kAwaitJoinsFor = std::chrono::seconds(10);
/// A node repeats a refused call about twice a second.
constexpr auto kForeignCallCountsFor = std::chrono::seconds(5);
constexpr std::size_t kMaxShownAddressBytes = 260;

}  // namespace

void OutsideNodes::on_first_cluster() { awaits_joins_until_ = loop_.now() + kAwaitJoinsFor; }

std::size_t OutsideNodes::count_unjoined(const metadata::View& view) const {
  // Of new nodes with the same --join, the one with the lowest id begins the cluster.
  const bool has_begun = !view.nodes().empty() && std::ranges::min(std::views::keys(view.nodes())) == config_.node_id;
  if (!has_begun || loop_.now() >= awaits_joins_until_) return 0;
  return config_.join.size() - std::min(config_.join.size(), view.nodes().size());
}

void OutsideNodes::on_foreign_call(const net::PeerIdentity& caller) {
  foreign_caller_ = printable(caller.peer_address.substr(0, kMaxShownAddressBytes));
  foreign_call_counts_until_ = loop_.now() + kForeignCallCountsFor;
}

std::string OutsideNodes::foreign_caller() const {
  return loop_.now() < foreign_call_counts_until_ ? foreign_caller_ : std::string();
}

void OutsideNodes::on_foreign_reply(std::string address, std::string reason) {
  foreign_replies_.emplace(std::move(address), std::move(reason));
}

std::optional<std::string> OutsideNodes::judge_foreign_replies(const metadata::View& view,
                                                               const std::string& own_address) {
  const auto members = std::views::values(view.nodes());
  for (const auto& [address, reason] : std::exchange(foreign_replies_, {})) {
    const auto lost = std::ranges::find(members, address, &metadata::NodeInfo::peer_address);
    if (lost == members.end()) return reason;
    if (!reported_founders_.insert(address).second) continue;
    log::error(
        "node {} has founded a cluster of its own at {}: stop it, and start it again with an empty directory and "
        "--join {}; what clients wrote to it meanwhile is there only",
        (*lost).id, address, own_address);
  }
  return std::nullopt;
}

}  // namespace walrus::server
