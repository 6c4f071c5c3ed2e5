// Reads the committed records of one topic in each of the ways that there are, and tells the ledger what it gets and
// what it passes. Its flows retry until a node responds. One flow at a time.
#pragma once

#include <map>
#include <string>

#include "kafka_protocol/fetch.h"
#include "tests/sim/transactions/kafka_client.h"
#include "tests/sim/transactions/ledger.h"

namespace walrus::sim {

class CommittedReader {
 public:
  CommittedReader(SimCluster& cluster, Ledger& ledger, std::string topic)
      : cluster_(cluster), client_(cluster), ledger_(ledger), topic_(std::move(topic)) {}

  void seek(std::int64_t offset);
  /// Kafka's Fetch, filtered as the Java consumer does. Returns the number of aborted ranges in the response.
  io::Flow<std::size_t> fetch(std::int32_t max_bytes = 100'000, std::int32_t wait_ms = 200, std::int32_t min_bytes = 1);
  /// FETCH of the text protocol.
  io::Flow<> fetch_text(std::int32_t max_bytes = 100'000);
  /// LEASE and ACK in a work queue. It does not move the position.
  io::Flow<> work();
  /// ListOffsets.
  io::Flow<std::int64_t> find_end(Isolation isolation);
  /// OffsetFetch with require_stable; nothing while the offset is unstable.
  io::Flow<std::optional<std::int64_t>> stable_offset(std::string group);

  KafkaClient& client() { return client_; }
  const std::string& topic() const { return topic_; }
  std::int64_t position() const { return position_; }
  const Ledger::Records& records() const { return records_; }
  /// fetch() has seen a transactional batch, but not its marker.
  bool awaits_marker() const { return !unmarked_.empty(); }

 private:
  struct TextReply {
    std::int64_t next = 0;
    Ledger::Records records;
  };

  void on_fetched(const kafka::FetchResponse::Partition& response);
  void on_marker(const SharedBytes& batch, const storage::BatchHeader& header);
  void on_transactional(const storage::BatchHeader& header, Ledger::Number transaction);
  void advance(std::int64_t next, Ledger::Records records);
  /// One attempt; nothing after an error.
  io::Flow<std::optional<TextReply>> ask(std::string text);
  io::Flow<> expect_success(KafkaRequest request);

  SimCluster& cluster_;
  KafkaClient client_;
  Ledger& ledger_;
  const std::string topic_;
  std::int64_t position_ = 0;
  Ledger::Records records_;
  std::map<std::int64_t, Ledger::Number> unmarked_;  // by producer id
};

}  // namespace walrus::sim
