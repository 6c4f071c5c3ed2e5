// What operators can see of a client connection. Loop thread of its session only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/counters.h"

namespace walrus::net {

/// The topics that a connection has written or read last. Only its first requests of each second are sampled.
class RecentTopics {
 public:
  struct Use {
    Direction direction;
    std::string name;  ///< of a topic or a partition
  };

  void note(Direction direction, std::string_view name) {
    if (samples_left_ == 0) return;
    --samples_left_;
    const auto same = [&](const Use& use) { return use.direction == direction && use.name == name; };
    if (name.empty() || std::ranges::any_of(uses_, same)) return;
    if (uses_.size() == kMaxTopics) uses_.erase(uses_.begin());
    uses_.push_back({direction, std::string(name)});
  }
  bool wants_sample() const { return samples_left_ != 0; }
  void on_sweep() { samples_left_ = kMaxTopics; }
  const std::vector<Use>& uses() const { return uses_; }

 private:
  static constexpr std::size_t kMaxTopics = 16;
  std::vector<Use> uses_;
  std::size_t samples_left_ = kMaxTopics;
};

struct ConnectionInfo {
  std::uint64_t id = 0;  ///< unique on this node
  FrontEnd protocol = FrontEnd::kText;
  std::string address = {};
  std::string user = {};
  std::string client_id = {};  ///< Kafka's client.id, or HTTP's User-Agent
  bool encrypted = false;
  std::uint64_t age_seconds = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
  std::vector<RecentTopics::Use> topics = {};
};

}  // namespace walrus::net
