// What the mirrors of one shard share. All of it outlives them. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "admin/topic_defaults.h"
#include "base/memory_pools.h"
#include "broker/partition_reader.h"
#include "io/admission.h"
#include "leader/leader_client.h"
#include "metadata/state/mirrors/mirrors.h"
#include "mirror/network.h"

namespace walrus::mirror {

struct Context {
  io::Loop& loop;
  metadata::MetadataClient& metadata;
  leader::LeaderClient& leaders;
  broker::PartitionReader& reader;
  io::Admission& admission;
  Network& network;
  NodeId self;
  std::function<bool(std::string_view name)> owns;  ///< the partition, or the mirror, belongs to this shard
  admin::TopicDefaults topic_defaults;
  std::size_t max_bytes_in_flight = kLargestMemory.mirrored;
  /// Bytes that are appended but not committed. Shared, because appends may complete after the mirrors are gone.
  std::shared_ptr<std::size_t> bytes_in_flight = std::make_shared<std::size_t>(0);
  std::size_t fetchers = 0;

  /// The cluster's commands may have the fields of Feature::kPromotions.
  bool has_promotion_level() const { return metadata.view()->has(metadata::Feature::kPromotions); }
};

/// A command to be completed by the caller.
inline metadata::Command command_for(const std::string& mirror) {
  metadata::Command command;
  command.mutable_change_mirror()->set_name(mirror);
  return command;
}

}  // namespace walrus::mirror
