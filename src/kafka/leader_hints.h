// The leader hints (KIP-951) that the Produce responses of one connection carry. A client follows a hint at once.
// Without one it asks for metadata, which franz-go does at most every 5 s.
//
// A client ignores a hint whose leader epoch is not above its own. franz-go then backs off and retries at the same
// node, instead of asking for metadata at once. Produce does not tell the client's epoch, and a transfer changes the
// leader but not the epoch. So a connection gets each hint once. Loop thread only.
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>

#include "base/ids.h"
#include "kafka_protocol/produce.h"

namespace walrus::kafka {

struct Context;

class LeaderHints {
 public:
  struct Refusal {
    PartitionId partition;
    std::string_view listener;    ///< of the connection
    bool may_retry_here = false;  ///< the hint may name this node
  };
  /// Names the leader in `refused`, which is a part of `response`. False if there is no leader that would take the
  /// batch, if this node's view may be outdated, or if the connection has had this hint.
  bool add(const Context& context, const Refusal& refusal, ProduceResponse::Partition& refused,
           ProduceResponse& response);

 private:
  std::unordered_map<PartitionId, std::int32_t> epochs_;  // of the last hint for each partition
};

}  // namespace walrus::kafka
