// Members of a consumer group in a simulated cluster, as Kafka clients are: they join, divide the topics among them,
// read batches, commit offsets, and now and then die or leave. What must hold for them (docs/internals/invariants.md):
//
//   C1  no generation of the group comes twice
//   C2  within a generation each log has one member
//   C3  a committed offset never goes back, and is never past what was read
//   I4  what they read at an offset is what the log has there
//
// The members run on the environment's loop, so they survive every crash of a node.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class Consumers {
 public:
  Consumers(SimCluster& cluster, std::vector<std::string> topics);
  ~Consumers();

  void start();
  /// Lets the group read the rest of each topic, whose records are given; all nodes are up and healed by now. Returns a
  /// violation in what the group has read or committed, with the invariant's name; empty if there is none.
  std::string finish(const std::map<std::string, std::vector<std::string>>& logs);
  /// In a restored cluster the group goes on within the records that there are.
  static std::string check_restored(SimCluster& restored);

 private:
  class Member;
  struct Progress {
    std::map<std::uint64_t, std::string> seen;  // by offset
    std::uint64_t asked = 0;                    // the offset that members have asked to commit
    std::uint64_t committed = 0;                // by an answered commit
  };
  void found(std::string what);
  std::string check(const std::string& topic, const std::vector<std::string>& log) const;

  SimCluster& cluster_;
  std::map<std::string, Progress> topics_;
  std::map<std::int32_t, std::string> leaders_;                          // by generation
  std::map<std::pair<std::int32_t, std::string>, std::string> members_;  // by generation and topic
  std::vector<std::shared_ptr<Member>> clients_;
  bool running_ = false;
  bool finishing_ = false;
  std::uint64_t names_ = 0;
  std::string violation_;
};

}  // namespace walrus::sim
