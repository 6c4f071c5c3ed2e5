// What differs between two views of the metadata, as far as requests that wait for a topic are concerned. Most changes
// are positions of groups, which concern none of them. Costs a few comparisons, whatever the number of topics.
#pragma once

#include <cstddef>

#include "metadata/state/view.h"

namespace walrus::broker {

class ViewChange {
 public:
  /// Both views outlive it.
  ViewChange(const metadata::View& before, const metadata::View& now)
      : before_(before),
        now_(now),
        topics_(!now.same_topics(before)),
        nodes_(&now.nodes() != &before.nodes()),
        deletions_(&now.deleted_topics() != &before.deleted_topics()) {}

  /// A topic or a producer.
  bool topics() const { return topics_; }
  bool nodes() const { return nodes_; }
  bool deletions() const { return deletions_; }
  bool topics_or_nodes() const { return topics_ || nodes_; }
  /// Whether a topic of this bucket (View::bucket_of) may have another leader, or one that can be reached now.
  bool concerns(std::size_t bucket) const {
    return nodes_ || (topics_ && &now_.bucket(bucket) != &before_.bucket(bucket));
  }

 private:
  const metadata::View& before_;
  const metadata::View& now_;
  const bool topics_;
  const bool nodes_;
  const bool deletions_;
};

}  // namespace walrus::broker
