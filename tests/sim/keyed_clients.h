// The clients of one compacted topic. Idempotent producers write and delete keys, and retry until they know each
// offset. So the topic is known as it would be without compaction. Readers go from its start to its end again and
// again, each step through another node, and are compared with that (K1 to K3, I10).
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/flow.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/topic_scan.h"

namespace walrus::sim {

inline const std::string kKeyedTopic = "table";

class KeyedClients {
 public:
  explicit KeyedClients(SimCluster& cluster) : cluster_(cluster), loop_(cluster.world().environment()) {}

  bool create_topic();
  void start();
  void begin_nothing_new() { stopping_ = true; }
  /// Producers complete the batch that they have begun; false when one cannot.
  bool stop();
  /// The first violation in what any reader got; empty when there is none. REQUIRES: stop().
  std::string check() const;
  /// Like check(), for the topic in a restored cluster, which must have all that was acknowledged before `since_ms`.
  std::string check_restored(SimCluster& restored, std::int64_t since_ms) const;
  /// Reads the topic once more. Names a record that compaction has yet to remove; empty when there is none.
  std::string obsolete_record();

  std::uint64_t written() const { return log_.size(); }
  std::uint64_t delivered() const { return delivered_; }

 private:
  using Record = TopicScan::Record;
  using Records = TopicScan::Records;
  struct Scan : TopicScan {
    io::Duration time{0};
  };

  io::Flow<> produce(std::uint64_t number);
  Record draw_record();
  io::Flow<Offset> write(std::string batch);
  io::Flow<> scan_repeatedly(io::Duration pause);
  io::Flow<> scan(io::Duration pause);
  std::string check_scan(const Scan& scan) const;
  /// The records before `end` that have no key, and the newest record before `end` of each key that is not deleted.
  static Records table_of(const Records& records, Offset end);
  /// `ask(node, done)` at any node; kTimedOut when it does not respond.
  template <class T>
  io::Flow<Result<T>> call_any_node(io::Duration timeout, auto ask);

  SimCluster& cluster_;
  io::Loop& loop_;
  Records log_;
  std::map<Offset, std::int64_t> acknowledged_ms_;  // by the first offset of each batch
  std::vector<Scan> scans_;
  std::string wrong_;
  std::int64_t drawn_ = 0;
  std::uint64_t delivered_ = 0;
  bool stopping_ = false;
  std::deque<io::RunningFlow> flows_;
};

}  // namespace walrus::sim
