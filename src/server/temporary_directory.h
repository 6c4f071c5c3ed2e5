// The data directory of --dev: a new one below $TMPDIR or /tmp, which only its owner can enter. It is removed with
// all that it holds when the object is destroyed, so it stays after a crash.
#pragma once

#include <string>

#include "base/result.h"

namespace walrus::server {

class TemporaryDirectory {
 public:
  TemporaryDirectory() = default;
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  ~TemporaryDirectory();

  /// Returns its path. REQUIRES: called once.
  Result<std::string> create();

 private:
  std::string path_;
};

}  // namespace walrus::server
