// The requests of one Kafka consumer of the topic "t0", other than Fetch. A request may need what the response to the
// one before has said, such as a member id. The first ones set the consumer up; then the workload's request repeats.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "kafka_protocol/share.h"
#include "tests/budget/lockstep_clients.h"
#include "tests/budget/workload.h"

namespace walrus::budget {

class ConsumerScript {
 public:
  static constexpr std::uint64_t kSetUpRequests = 3;

  explicit ConsumerScript(const Workload& workload)
      : verb_(workload.verb), partitions_(static_cast<std::int32_t>(workload.partitions)) {}

  /// REQUIRES: the previous request has been answered.
  Exchange next();

 private:
  Exchange metadata();
  Exchange join();
  Exchange sync() const;
  Exchange list_offsets() const;
  Exchange commit() const;
  Exchange heartbeat() const;
  Exchange join_share_group() const;
  /// Also accepts the records of the previous ShareFetch.
  Exchange share_fetch();

  const Verb verb_;
  const std::int32_t partitions_;
  std::int64_t sent_ = 0;
  Uuid topic_id_;
  std::string member_;
  std::int32_t generation_ = -1;
  std::int32_t session_epoch_ = kafka::kOpenShareSession;
  std::vector<kafka::AcknowledgedPartition> acquired_;
};

}  // namespace walrus::budget
