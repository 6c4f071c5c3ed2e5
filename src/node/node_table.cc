#include "node/node_table.h"

#include <fmt/core.h>

#include <algorithm>

#include "metadata/state/feature_level.h"
#include "metadata/state/nodes/health.h"

namespace walrus::node {
namespace {

void apply(const metadata::View* before, const metadata::View& now, io::Transport& transport, NodeId self,
           LostNode lost_node) {
  if (before != nullptr && &before->nodes() == &now.nodes()) return;  // shared: unchanged
  for (const auto& [id, node] : now.nodes()) {
    if (id == self) continue;
    if (node.state == metadata::NodeState::kRemoved && !node.member) {
      transport.forget(id);
    } else {
      transport.set_address(id, node.peer_address);
    }
    if (lost_node != LostNode::kHangUp || before == nullptr || before->find_node(id) == nullptr) continue;
    if (metadata::out_of_reach(now, self, id) && !metadata::out_of_reach(*before, self, id)) {
      transport.hang_up(id, now.is_up(id) ? "the node is cut off" : "the node is marked down");
    }
  }
}

/// Calls to the other side would only wait for their timeout.
void hang_up_on_other_side(const metadata::MetadataClient& metadata, io::Transport& transport) {
  if (!metadata.contact().is_detached()) return;
  for (const metadata::ViewPtr view = metadata.view(); const auto& [id, node] : view->nodes()) {
    if (!metadata.contact().is_on_side(id)) transport.hang_up(id, "this node is detached");
  }
}

}  // namespace

metadata::MetadataClient::Subscription follow_node_table(metadata::MetadataClient& metadata, io::Transport& transport,
                                                         NodeId self, LostNode lost_node) {
  apply(nullptr, *metadata.view(), transport, self, lost_node);
  auto views =
      metadata.subscribe([&transport, self, lost_node](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
        apply(before.get(), *now, transport, self, lost_node);
      });
  if (lost_node != LostNode::kHangUp) return views;
  return metadata.subscribe_to_contact([&metadata, &transport, views] { hang_up_on_other_side(metadata, transport); });
}

Status check_against_node_table(const metadata::View& view, NodeId node, const Uuid& disk_id,
                                std::uint32_t metadata_level) {
  if (metadata_level < view.level()) {
    return fail(ErrorCode::kIdentityRefused, metadata::newer_program_needed(view.level(), metadata_level));
  }
  const metadata::NodeInfo* known = view.find_node(node);
  if (known == nullptr) return {};
  const bool gone = known->state == metadata::NodeState::kRemoved && !known->member;  // Raft must reach any member
  if (gone && known->disk_id == disk_id) {
    return fail(ErrorCode::kIdentityRefused, fmt::format("node {} was removed from the cluster", node));
  }
  if (known->disk_id == disk_id) return {};
  if (std::ranges::find(known->former_disks, disk_id) != known->former_disks.end()) {
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("node {} has disk {} now; disk {} was replaced, for good", node, known->disk_id, disk_id));
  }
  return fail(ErrorCode::kUnavailable,
              fmt::format("node {} is known with another disk ({}, not {}): if its own was lost, start it with --join "
                          "and an empty directory",
                          node, known->disk_id, disk_id));
}

}  // namespace walrus::node
