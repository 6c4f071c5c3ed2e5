// With --offsets-retention-ms, deletes the offsets that a group no longer commits while it still uses others: those of
// topics that its members have stopped subscribing to, and those of consumers that choose their partitions themselves.
// As in Kafka, their age is that of their last commit, by the clock. The Raft leader deletes whole groups
// (controller/deletion/expired_groups.h).
//
// A deletion that fails, or that another change of the group overtakes, is left to the next round. Loop thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "consumer_groups/coordinator.h"
#include "io/flow.h"
#include "io/loop.h"
#include "metadata/metadata_client.h"

namespace walrus::consumer_groups {

class OffsetExpiry {
 public:
  /// `self` and `owns` are the coordinator's. The references outlive the object.
  OffsetExpiry(io::Loop& loop, metadata::MetadataClient& metadata, Coordinator& coordinator, NodeId self,
               Coordinator::Owns owns)
      : loop_(loop), metadata_(metadata), coordinator_(coordinator), self_(self), owns_(std::move(owns)) {}

  /// As metadata::RetentionTimes::offsets. Without a time nothing runs.
  void set_retention(std::optional<std::chrono::milliseconds> retention);

 private:
  io::Flow<> run(std::chrono::milliseconds retention);
  io::Flow<> expire(std::string name, std::int64_t before_ms);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  Coordinator& coordinator_;
  const NodeId self_;
  const Coordinator::Owns owns_;
  std::optional<std::chrono::milliseconds> retention_;
  io::RunningFlow rounds_;
};

}  // namespace walrus::consumer_groups
