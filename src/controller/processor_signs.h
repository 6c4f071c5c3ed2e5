// What a node's health check knows of its processors. Either both functions are empty, or neither is.
#pragma once

#include <functional>

#include "io/loop.h"

namespace walrus::controller {

struct ProcessorSigns {
  std::function<io::Duration()> used = {};     ///< by this process so far
  std::function<io::Duration()> granted = {};  ///< in each second: by its container's quota, or else by its cores
};

}  // namespace walrus::controller
