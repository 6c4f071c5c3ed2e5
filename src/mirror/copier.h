// Copies the partitions of one mirror that this shard leads: it finds their leaders at the source, and gives each
// partition to the Fetcher of its leader. It lives as long as the mirror's config stays the same. Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "io/flow.h"
#include "io/rate_limit.h"
#include "mirror/fetcher.h"
#include "mirror/reporter.h"
#include "mirror/set_aside.h"
#include "mirror/source.h"

namespace walrus::mirror {

class Copier {
 public:
  Copier(Context& context, const std::string& name, const metadata::MirrorConfig& config);

  /// A partition of the mirror is new, or has changed.
  void follow(const metadata::View& view, const metadata::PartitionInfo& partition);

 private:
  io::Flow<> run();
  io::Flow<> find_leaders();
  bool needs_leaders() const;
  io::Duration throttle(std::size_t bytes);

  Context& context_;
  const std::string name_;
  Source source_;
  Copies copies_;
  Reporter reporter_{context_, name_, copies_};
  SetAsideCopier set_aside_{context_, name_};
  io::RateLimit rate_;
  std::map<std::string, std::unique_ptr<Fetcher>> fetchers_;  // by address
  io::RunningFlow running_;
};

}  // namespace walrus::mirror
