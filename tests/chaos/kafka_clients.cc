#include "tests/chaos/kafka_clients.h"

#include <fmt/core.h>

#include <algorithm>

#include "tests/chaos/rdkafka.h"
#include "tests/harness/eventually.h"

namespace walrus::chaos {

using namespace std::chrono_literals;

namespace {

constexpr int kProducers = 2;
constexpr int kConsumers = 3;
constexpr int kPollMs = 100;
constexpr int kFlushMs = 60'000;
constexpr int kLookUpMs = 5'000;
constexpr auto kBetweenRecords = 5ms;

using rdkafka::Client;
using rdkafka::open_client;
using rdkafka::Partitions;
using rdkafka::text_of;

}  // namespace

struct KafkaClients::Callbacks {
  static void on_delivered(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
    auto& clients = *static_cast<KafkaClients*>(opaque);
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return clients.on_acknowledged(text_of(*message));
    clients.complain(fmt::format("Kafka: {} was refused: {}", text_of(*message), rd_kafka_err2str(message->err)));
  }

  static void on_commit(rd_kafka_t*, rd_kafka_resp_err_t error, rd_kafka_topic_partition_list_t* offsets,
                        void* opaque) {
    for (int i = 0; error == RD_KAFKA_RESP_ERR_NO_ERROR && i < offsets->cnt; ++i) {
      const rd_kafka_topic_partition_t& each = offsets->elems[i];
      if (each.err == RD_KAFKA_RESP_ERR_NO_ERROR && each.offset >= 0) {
        static_cast<KafkaClients*>(opaque)->on_committed(each.partition, each.offset);
      }
    }
  }

  static void on_rebalance(rd_kafka_t* consumer, rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* partitions,
                           void* opaque) {
    if (what != RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
      rd_kafka_assign(consumer, nullptr);
      return;
    }
    auto& clients = *static_cast<KafkaClients*>(opaque);
    ++clients.rebalances_;
    std::map<Partition, std::int64_t> least;
    {
      const std::lock_guard guard(clients.mutex_);
      least = clients.committed_;
    }
    const Partitions known(rd_kafka_topic_partition_list_copy(partitions), rd_kafka_topic_partition_list_destroy);
    if (rd_kafka_committed(consumer, known.get(), kLookUpMs) == RD_KAFKA_RESP_ERR_NO_ERROR) {
      for (int i = 0; i < known->cnt; ++i) {
        const rd_kafka_topic_partition_t& each = known->elems[i];
        const auto committed = least.find(each.partition);
        if (committed == least.end() || each.err != RD_KAFKA_RESP_ERR_NO_ERROR) continue;
        if (each.offset >= committed->second) continue;
        clients.complain(fmt::format("C3: {} of partition {} was committed, the group goes on at {}", committed->second,
                                     each.partition, each.offset));
      }
    }
    rd_kafka_assign(consumer, partitions);
  }
};

KafkaClients::KafkaClients(std::string servers) : servers_(std::move(servers)) {
  for (int i = 0; i < kProducers; ++i) producers_.emplace_back([this, i] { produce(i); });
  for (int i = 0; i < kConsumers; ++i) consumers_.emplace_back([this] { consume(); });
}

KafkaClients::~KafkaClients() { producing_ = consuming_ = false; }

void KafkaClients::produce(int producer) {
  rd_kafka_conf_t* settings = rdkafka::new_settings({{"bootstrap.servers", servers_}, {"enable.idempotence", "true"}});
  rd_kafka_conf_set_opaque(settings, this);
  rd_kafka_conf_set_dr_msg_cb(settings, Callbacks::on_delivered);
  const Client client = open_client(RD_KAFKA_PRODUCER, settings);
  for (std::uint64_t number = 0; producing_; ++number) {
    const std::string record = fmt::format("{}:{:08}", producer, number);
    const rd_kafka_resp_err_t error = rd_kafka_producev(
        client.get(), RD_KAFKA_V_TOPIC(kTopic), RD_KAFKA_V_PARTITION(static_cast<Partition>(number % kPartitions)),
        RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
        RD_KAFKA_V_VALUE(const_cast<char*>(record.data()), record.size()),  // NOLINT: it is copied
        RD_KAFKA_V_END);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
      complain(fmt::format("Kafka: producer {} ends: {}", producer, rd_kafka_err2str(error)));
      break;
    }
    rd_kafka_poll(client.get(), 0);
    std::this_thread::sleep_for(kBetweenRecords);
  }
  if (rd_kafka_flush(client.get(), kFlushMs) != RD_KAFKA_RESP_ERR_NO_ERROR) {
    complain(fmt::format("L1: producer {} of the Kafka protocol cannot write its last records", producer));
  }
}

void KafkaClients::consume() {
  rd_kafka_conf_t* settings = rdkafka::new_settings(
      {{"bootstrap.servers", servers_}, {"group.id", "kafka"}, {"auto.offset.reset", "earliest"}});
  rd_kafka_conf_set_opaque(settings, this);
  rd_kafka_conf_set_rebalance_cb(settings, Callbacks::on_rebalance);
  rd_kafka_conf_set_offset_commit_cb(settings, Callbacks::on_commit);
  const Client client = open_client(RD_KAFKA_CONSUMER, settings);
  rd_kafka_poll_set_consumer(client.get());
  const Partitions topics(rd_kafka_topic_partition_list_new(1), rd_kafka_topic_partition_list_destroy);
  rd_kafka_topic_partition_list_add(topics.get(), kTopic, RD_KAFKA_PARTITION_UA);
  rd_kafka_subscribe(client.get(), topics.get());
  while (consuming_) {
    rd_kafka_message_t* message = rd_kafka_consumer_poll(client.get(), kPollMs);
    if (message == nullptr) continue;
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) on_read(message->partition, message->offset, text_of(*message));
    rd_kafka_message_destroy(message);
  }
  rd_kafka_consumer_close(client.get());
}

void KafkaClients::on_acknowledged(const std::string& record) {
  ++acknowledged_count_;
  const std::lock_guard guard(mutex_);
  if (!places_.contains(record)) unread_.insert(record);
}

void KafkaClients::on_read(Partition partition, std::int64_t offset, std::string record) {
  ++read_count_;
  const std::lock_guard guard(mutex_);
  unread_.erase(record);
  const std::pair place(partition, offset);
  const auto& [at, fresh] = records_.emplace(place, record);
  if (!fresh && at->second != record) {
    violations_.insert(fmt::format("I4: {} and {} were read at {}:{}", at->second, record, partition, offset));
  }
  const auto& [known, first] = places_.emplace(std::move(record), place);
  if (!first && known->second != place) {
    violations_.insert(fmt::format("I10: {} is there twice, at {} and {} of partition {}", known->first,
                                   known->second.second, offset, partition));
  }
}

void KafkaClients::on_committed(Partition partition, std::int64_t offset) {
  const std::lock_guard guard(mutex_);
  std::int64_t& known = committed_[partition];
  known = std::max(known, offset);
}

void KafkaClients::complain(std::string what) {
  const std::lock_guard guard(mutex_);
  violations_.insert(std::move(what));
}

bool KafkaClients::all_read() {
  const std::lock_guard guard(mutex_);
  return unread_.empty();
}

bool KafkaClients::finish(std::chrono::seconds timeout) {
  producing_ = false;
  producers_.clear();  // waits for them
  const bool done = test::eventually([this] { return all_read(); }, timeout);
  consuming_ = false;
  consumers_.clear();
  return done;
}

std::vector<std::string> KafkaClients::violations() {
  for (const std::string& record : unread_) {
    violations_.insert(fmt::format("I1: {} was acknowledged and is not read", record));
  }
  std::map<std::pair<Partition, char>, const std::string*> last;  // by partition and producer
  for (const auto& [place, record] : records_) {
    const std::string*& before = last[{place.first, record.front()}];
    if (before != nullptr && *before > record) {
      violations_.insert(fmt::format("order: {} stands before {} in partition {}", *before, record, place.first));
    }
    before = &record;
  }
  return {violations_.begin(), violations_.end()};
}

}  // namespace walrus::chaos
