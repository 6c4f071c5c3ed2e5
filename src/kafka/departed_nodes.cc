#include "kafka/departed_nodes.h"

#include <ranges>

namespace walrus::kafka {

DepartedNodes::DepartedNodes(io::Loop& loop, metadata::MetadataClient& metadata)
    : loop_(loop),
      subscription_(metadata.subscribe([this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
        if (&before->nodes() == &now->nodes()) return;
        for (const NodeId node : std::views::keys(before->nodes())) {
          if (before->is_up(node) && !now->is_up(node)) listed_until_[node] = loop_.now() + kListedFor;
          const metadata::NodeInfo* const info = now->find_node(node);
          if (info != nullptr && info->serves() && !before->find_node(node)->serves()) returned_at_[node] = loop_.now();
        }
      })) {}

bool DepartedNodes::contains(NodeId node) const {
  const auto found = listed_until_.find(node);
  return found != listed_until_.end() && loop_.now() < found->second;
}

bool DepartedNodes::has_just_returned(NodeId node) const {
  const auto found = returned_at_.find(node);
  return found != returned_at_.end() && loop_.now() - found->second < kLongestReconnectPause;
}

}  // namespace walrus::kafka
