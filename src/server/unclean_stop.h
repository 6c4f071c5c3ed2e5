// How walrusd ends if its stop has not closed the stores. The next start then needs the write-ahead logs.
#pragma once

#include <cstdlib>

#include "base/log.h"

namespace walrus::server {

inline constexpr int kExitAfterUncleanStop = 1;

[[noreturn]] inline void exit_after_stop_timeout() {
  log::error("the clean stop timed out; exiting, the next start replays the WAL");
  std::_Exit(kExitAfterUncleanStop);
}

}  // namespace walrus::server
