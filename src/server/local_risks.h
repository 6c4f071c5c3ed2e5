// Finds what only this node can warn of: settings that protect less than they seem to, and the size of its quarantine.
// Blocks briefly. Node loop only.
#pragma once

#include <cstdint>
#include <vector>

#include "health/facts.h"
#include "io/file.h"
#include "io/loop.h"
#include "metadata/state/access/access.h"
#include "server/config.h"

namespace walrus::server {

class LocalRisks {
 public:
  /// The references outlive the object.
  LocalRisks(io::Disk& disk, const Config& config) : disk_(disk), config_(config) {}

  /// Reads the directories again if they were last read some seconds ago. `access` may be null.
  void refresh(const metadata::AccessPtr& access, io::TimePoint now);

  std::vector<health::UnsafeSetting> unsafe_settings() const;
  std::uint64_t quarantine_bytes() const { return quarantine_bytes_; }

 private:
  io::Disk& disk_;
  const Config& config_;
  metadata::AccessPtr access_;
  std::vector<health::UnsafeSetting> of_acls_;
  io::TimePoint read_again_at_ = io::TimePoint::min();
  std::vector<health::UnsafeSetting> of_credentials_;
  std::uint64_t quarantine_bytes_ = 0;
};

}  // namespace walrus::server
