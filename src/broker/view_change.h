// What differs between two views of the metadata, as far as requests that wait for a partition are concerned. Most
// changes are positions of groups, which concern none of them. Costs a few comparisons, whatever the number of
// partitions.
#pragma once

#include <cstddef>

#include "metadata/state/partitions/changed_partitions.h"
#include "metadata/state/view.h"

namespace walrus::broker {

class ViewChange {
 public:
  /// Both views outlive this object.
  ViewChange(const metadata::View& before, const metadata::View& now)
      : before_(before),
        now_(now),
        partitions_(!now.same_partitions(before)),
        nodes_(&now.nodes() != &before.nodes()),
        deletions_(&now.deleted_partitions() != &before.deleted_partitions()) {}

  /// A partition or a producer has changed.
  bool partitions() const { return partitions_; }
  /// A partition is new, or its topic has changed. Unlike the cheap checks, this walks the changed stripes.
  bool topics() const {
    bool changed = false;
    metadata::each_changed_partition(&before_, now_, [&](const auto* earlier, const auto& partition) {
      changed |= earlier == nullptr || earlier->topic != partition.topic;
    });
    return changed;
  }
  /// A topic wants another number of replicas. This walks the changed stripes, too.
  bool replicas() const {
    bool changed = false;
    metadata::each_changed_partition(&before_, now_, [&](const auto* earlier, const auto& partition) {
      changed |= earlier != nullptr && earlier->topic->replicas_wanted != partition.topic->replicas_wanted;
    });
    return changed;
  }
  bool nodes() const { return nodes_; }
  bool deletions() const { return deletions_; }
  bool partitions_or_nodes() const { return partitions_ || nodes_; }
  /// Whether a partition of this stripe (View::stripe_of) may have another leader, or one that can be reached now.
  bool concerns(std::size_t stripe) const {
    return nodes_ || (partitions_ && &now_.stripe(stripe) != &before_.stripe(stripe));
  }

 private:
  const metadata::View& before_;
  const metadata::View& now_;
  const bool partitions_;
  const bool nodes_;
  const bool deletions_;
};

}  // namespace walrus::broker
