// Kafka programs in a chaos run: idempotent producers and a consumer group, both librdkafka with its default settings,
// on a topic with several partitions. What must hold for them (docs/internals/invariants.md):
//
//   I1, I10  an acknowledged record is there, once, and a partition has each producer's records in their order
//   I4       whoever reads an offset reads the same record
//   C3       a committed offset never goes back
//
// Starts on construction; a thread for each client.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace walrus::chaos {

class KafkaClients {
 public:
  static constexpr const char* kTopic = "kafka";
  static constexpr int kPartitions = 4;

  /// `servers`: as bootstrap.servers has them.
  explicit KafkaClients(std::string servers);
  ~KafkaClients();

  /// The producers end, and the group reads the rest; false when it does not get it all in time.
  bool finish(std::chrono::seconds timeout);
  /// After finish().
  std::vector<std::string> violations();
  std::uint64_t acknowledged() const { return acknowledged_count_; }
  std::uint64_t read() const { return read_count_; }
  std::uint64_t rebalances() const { return rebalances_; }

 private:
  struct Callbacks;  // of librdkafka
  using Partition = std::int32_t;

  void produce(int producer);
  void consume();
  void on_acknowledged(const std::string& record);
  void on_read(Partition partition, std::int64_t offset, std::string record);
  void on_committed(Partition partition, std::int64_t offset);
  void complain(std::string what);
  bool all_read();

  const std::string servers_;
  std::atomic<bool> producing_ = true;
  std::atomic<bool> consuming_ = true;
  std::atomic<std::uint64_t> acknowledged_count_ = 0;
  std::atomic<std::uint64_t> read_count_ = 0;
  std::atomic<std::uint64_t> rebalances_ = 0;
  std::mutex mutex_;              // guards all members below
  std::set<std::string> unread_;  // acknowledged, and not read yet
  std::map<std::pair<Partition, std::int64_t>, std::string> records_;
  std::map<std::string, std::pair<Partition, std::int64_t>> places_;
  std::map<Partition, std::int64_t> committed_;
  std::set<std::string> violations_;
  std::vector<std::jthread> producers_;
  std::vector<std::jthread> consumers_;
};

}  // namespace walrus::chaos
