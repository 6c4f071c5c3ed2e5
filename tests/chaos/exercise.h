// The ways in which a trial of walrus-failover takes a node away and brings it back. Main thread; throws as the harness
// does.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/chaos/faulty_cluster.h"

namespace walrus::chaos {

struct Exercise {
  using Step = std::function<void(FaultyCluster& cluster, std::uint64_t node)>;

  std::string name;
  Step set_up;   ///< of each node, before its first start; may be empty
  Step prepare;  ///< a second before `begin`; may be empty
  Step begin;
  Step end;
  bool mounts = false;  ///< needs root, and enter_mount_namespace()
};

const std::vector<Exercise>& exercises();

}  // namespace walrus::chaos
