// A transactional producer, in protocol v1 or v2. It tells the ledger what it does and hears. Its flows retry as
// Kafka's clients do, and return the error at which those stop.
#pragma once

#include <map>
#include <set>
#include <string>

#include "tests/sim/transactions/kafka_client.h"
#include "tests/sim/transactions/ledger.h"

namespace walrus::sim {

enum class Protocol { kV1, kV2 };

/// The topic in which producers commit offsets.
inline const std::string kInputTopic = "first";

struct GroupMember {
  std::string id;
  std::int32_t generation = -1;
};

class TransactionalProducer {
 public:
  TransactionalProducer(SimCluster& cluster, Ledger& ledger, std::string id, Protocol protocol,
                        std::chrono::milliseconds timeout = limits::kMaxTransactionTimeout)
      : client_(cluster), ledger_(ledger), id_(std::move(id)), protocol_(protocol), timeout_(timeout) {}

  /// Initializes the producer as a new instance.
  io::Flow<KafkaError> init();
  /// Aborts what is open, and goes on with the next epoch.
  io::Flow<KafkaError> raise_epoch();
  /// Adds the topic to the transaction. Does nothing in v2, or if the transaction has the topic already.
  io::Flow<KafkaError> add(std::string topic);
  /// One record. The first write after an end begins the next transaction.
  io::Flow<KafkaError> write(std::string topic, std::string key = "key");
  /// Two batches in flight at once; then each again until it is acknowledged.
  io::Flow<KafkaError> write_two(std::string topic, std::string key = "key");
  io::Flow<KafkaError> write_offset(GroupMember member = {});
  io::Flow<KafkaError> end(bool commit);

  // The requests alone, to delay or repeat them.
  KafkaRequest init_request(bool resumes);
  KafkaRequest add_request(const std::string& topic);
  KafkaRequest produce_request(const std::string& topic, const std::string& key = "key");
  /// Without a transaction and without a producer id.
  KafkaRequest plain_request(const std::string& topic, const std::string& key = "key");
  KafkaRequest end_request(bool commit);

  KafkaClient& client() { return client_; }
  Protocol protocol() const { return protocol_; }
  /// The producer id and epoch.
  std::pair<std::int64_t, std::int16_t> identity() const { return {producer_, epoch_}; }
  /// The offset of the record that was acknowledged last.
  std::int64_t last_offset() const { return last_offset_; }
  /// The open transaction. Begins a transaction if none is open.
  Ledger::Number transaction();

 private:
  KafkaRequest batch_request(const std::string& topic, const std::string& key, Ledger::Number number);
  void adopt(std::int64_t producer, std::int16_t epoch);
  std::int16_t version(std::int16_t v1, std::int16_t v2) const { return protocol_ == Protocol::kV1 ? v1 : v2; }

  KafkaClient client_;
  Ledger& ledger_;
  const std::string id_;
  const Protocol protocol_;
  const std::chrono::milliseconds timeout_;
  std::size_t instance_ = 0;
  std::int64_t producer_ = -1;
  std::int16_t epoch_ = -1;
  std::map<std::string, std::int32_t> sequences_;
  std::optional<Ledger::Number> open_;
  std::set<std::string> added_;
  std::int64_t last_offset_ = -1;
};

}  // namespace walrus::sim
