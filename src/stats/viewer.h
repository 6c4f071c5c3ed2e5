// Lists, charts and metrics name only what their client may see. Loop thread only.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "access/authorizer.h"
#include "stats/service.h"

namespace walrus::stats {

struct Viewer {
  const access::Authorizer& authorizer;
  access::Caller& caller;

  bool sees(std::string_view topic) const { return authorizer.may_see_topic(caller, topic); }
  bool sees(const GroupFigures& group) const {
    return (group.topic().empty() || sees(group.topic())) &&
           (group.name() == metadata::kSharedGroup || authorizer.may_see_group(caller, group.name()));
  }

  /// The topic's figures, without the groups that the client may not see.
  ClusterFigures::Topic figures_of(const std::string& topic, const ClusterFigures& figures) const {
    const auto found = figures.topics.find(topic);
    if (found == figures.topics.end()) return {};
    const ClusterFigures::Topic& all = found->second;
    ClusterFigures::Topic seen{.bytes = all.bytes, .records = all.records, .rates = all.rates, .recent = all.recent};
    for (const std::size_t rank : all.group_ranks) {
      if (sees(figures.groups[rank])) seen.add_group(figures.groups[rank]);
    }
    return seen;
  }
};

}  // namespace walrus::stats
