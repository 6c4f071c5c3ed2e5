#include "kafka/departed_nodes.h"

#include <ranges>

namespace walrus::kafka {

DepartedNodes::DepartedNodes(io::Loop& loop, metadata::MetadataClient& metadata)
    : loop_(loop),
      subscription_(metadata.subscribe([this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
        if (&before->nodes() == &now->nodes()) return;
        for (const NodeId node : std::views::keys(before->nodes())) {
          if (before->is_up(node) && !now->is_up(node)) listed_until_[node] = loop_.now() + kListedFor;
        }
      })) {}

bool DepartedNodes::contains(NodeId node) const {
  const auto found = listed_until_.find(node);
  return found != listed_until_.end() && loop_.now() < found->second;
}

}  // namespace walrus::kafka
