// A change of a topic's settings, and the commands that create a topic with its settings or change them. Pure; any
// thread.
//
// Failure: kInvalidArgument and kRefused with the setting and the reason.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/topic_defaults.h"
#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::admin {

struct ConfigChange {
  bool replace_all = false;  ///< configs that are not in `set` get their defaults, except Walrus's own
  metadata::TopicConfigs set = {};
  std::vector<std::string> unset = {};
  metadata::TopicConfigs append = {};    ///< items to add to a list
  metadata::TopicConfigs subtract = {};  ///< items to take out of a list
};

/// What is not given stays as it is.
struct TopicChange {
  std::optional<std::uint32_t> partitions = {};  ///< the count afterwards; records stay where they are
  std::optional<std::uint32_t> replicas = {};
  /// Settings that were given by their aliases (configs_of_aliases()). They need the ACL of `partitions` and
  /// `replicas`.
  metadata::TopicConfigs aliased = {};
  std::optional<ConfigChange> configs = {};

  /// `configs`, with `aliased` in it. Fails if the two give one setting different values.
  Result<ConfigChange> with_aliased() const;
};

/// The command that would change the topic's replicas and settings now.
Result<metadata::Command> plan_options(const metadata::View& view, const metadata::TopicInfo& topic,
                                       const TopicChange& change, const TopicDefaults& defaults);

/// Puts the settings of `change` into a command that creates a topic, and has its replicas.
Status plan_first_settings(const metadata::View& view, const TopicChange& change, bool takes_largest_batches,
                           const TopicDefaults& defaults, metadata::SetPartitions& create);

}  // namespace walrus::admin
