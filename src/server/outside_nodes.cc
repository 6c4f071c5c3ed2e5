#include "server/outside_nodes.h"

#include <algorithm>
#include <chrono>
#include <ranges>

#include "base/log.h"
#include "base/text_encoding.h"
#include "metadata/state/backup/backup.h"

namespace walrus::server {
namespace {

/// All nodes of --join have just responded, and they ask to join several times a second.
constexpr auto kAwaitJoinsFor = std::chrono::seconds(10);
/// A node repeats a refused call about twice a second.
constexpr auto kForeignNodeCountsFor = std::chrono::seconds(5);
constexpr std::size_t kMaxShownAddressBytes = 260;

}  // namespace

void OutsideNodes::on_first_cluster() { awaits_joins_until_ = loop_.now() + kAwaitJoinsFor; }

std::size_t OutsideNodes::count_unjoined(const metadata::View& view) const {
  // Of new nodes with the same --join, the one with the lowest id begins the cluster.
  const bool has_begun = !view.nodes().empty() && std::ranges::min(std::views::keys(view.nodes())) == config_.node_id;
  if (!has_begun || loop_.now() >= awaits_joins_until_) return 0;
  return config_.join.size() - std::min(config_.join.size(), view.nodes().size());
}

void OutsideNodes::on_foreign_node(std::string_view address) {
  foreign_node_ = printable(address.substr(0, kMaxShownAddressBytes));
  foreign_node_counts_until_ = loop_.now() + kForeignNodeCountsFor;
}

std::string OutsideNodes::foreign_node() const {
  return loop_.now() < foreign_node_counts_until_ ? foreign_node_ : std::string();
}

bool OutsideNodes::tolerates(const net::PeerRefusal& refusal, const metadata::View& view,
                             const std::string& own_address) {
  const auto members = std::views::values(view.nodes());
  const auto member = std::ranges::find(members, refusal.address, &metadata::NodeInfo::peer_address);
  // A restore keeps the first half of the cluster's id.
  const bool is_related = refusal.cluster_id.high() == view.cluster_id().high();
  // With the flags of a restore, this may be the second node that was given them.
  const bool is_restored = view.backup().state.ancestors_size() > 0 && !config_.restore;
  if (member == members.end() && !(is_related && is_restored)) return false;
  if (!logged_addresses_.insert(refusal.address).second) return true;
  if (is_related) {
    log::error(
        "another cluster runs at {}, and it or this one was restored from a backup. Stop the cluster that clients are "
        "not to use, which after a restore is the old one. What they wrote to either is only there, so empty no "
        "directory before you have those records",
        refusal.address);
  } else {
    log::error(
        "node {} has founded a cluster of its own at {}: stop it, and start it again with an empty directory and "
        "--join {}; what clients wrote to it meanwhile is there only",
        (*member).id, refusal.address, own_address);
  }
  return true;
}

}  // namespace walrus::server
