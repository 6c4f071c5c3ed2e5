#include "tests/chaos/transaction_clients.h"

#include <fmt/core.h>

#include <algorithm>
#include <random>
#include <set>
#include <utility>

#include "tests/chaos/rdkafka.h"
#include "tests/harness/eventually.h"

namespace walrus::chaos {

using namespace std::chrono_literals;

namespace {

constexpr const char* kLedger = "transactions";
constexpr const char* kTable = "table";
constexpr int kCallMs = 8'000;

bool succeeded(rd_kafka_error_t* error) {
  if (error == nullptr) return true;
  rd_kafka_error_destroy(error);
  return false;
}

rdkafka::Partitions no_partitions() {
  return {rd_kafka_topic_partition_list_new(1), rd_kafka_topic_partition_list_destroy};
}

void create_topic(const std::string& servers, const char* name, int partitions,
                  const std::map<std::string, std::string>& configs) {
  const auto client = rdkafka::open_client(RD_KAFKA_PRODUCER, rdkafka::new_settings({{"bootstrap.servers", servers}}));
  rd_kafka_NewTopic_t* topic = rd_kafka_NewTopic_new(name, partitions, -1, nullptr, 0);
  for (const auto& [key, value] : configs) rd_kafka_NewTopic_set_config(topic, key.c_str(), value.c_str());
  rd_kafka_queue_t* queue = rd_kafka_queue_new(client.get());
  rd_kafka_CreateTopics(client.get(), &topic, 1, nullptr, queue);
  rd_kafka_event_t* result = rd_kafka_queue_poll(queue, -1);  // the request has a timeout
  rd_kafka_resp_err_t error = rd_kafka_event_error(result);
  if (std::size_t count = 0; error == RD_KAFKA_RESP_ERR_NO_ERROR) {
    error = rd_kafka_topic_result_error(*rd_kafka_CreateTopics_result_topics(result, &count));
  }
  rd_kafka_event_destroy(result);
  rd_kafka_queue_destroy(queue);
  rd_kafka_NewTopic_destroy(topic);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    throw std::runtime_error(fmt::format("{}: {}", name, rd_kafka_err2str(error)));
  }
}

/// One life of a transactional program. After a call that returns false it is replaced.
class Instance {
 public:
  Instance(const std::string& servers, std::size_t id)
      : id_(id),
        name_(fmt::format("transactions-{}", id)),
        producer_(rdkafka::open_client(RD_KAFKA_PRODUCER, rdkafka::new_settings({{"bootstrap.servers", servers},
                                                                                 {"transactional.id", name_},
                                                                                 {"transaction.timeout.ms", "5000"}}))),
        consumer_(rdkafka::open_client(RD_KAFKA_CONSUMER,
                                       rdkafka::new_settings({{"bootstrap.servers", servers}, {"group.id", name_}}))) {}

  bool init() { return succeeded(rd_kafka_init_transactions(producer_.get(), kCallMs)); }
  bool commit() { return succeeded(rd_kafka_commit_transaction(producer_.get(), kCallMs)); }
  bool abort() { return succeeded(rd_kafka_abort_transaction(producer_.get(), kCallMs)); }

  bool note_offset(TransactionHistory& history) {
    const auto asked = no_partitions();
    const rd_kafka_topic_partition_t* found = rd_kafka_topic_partition_list_add(asked.get(), kLedger, 0);
    if (rd_kafka_committed(consumer_.get(), asked.get(), kCallMs) != RD_KAFKA_RESP_ERR_NO_ERROR) return false;
    if (found->err != RD_KAFKA_RESP_ERR_NO_ERROR) return false;
    history.offsets.emplace(std::ssize(history.attempts), std::max<std::int64_t>(found->offset, -1));
    return true;
  }

  bool write(std::int64_t number, const Attempt& attempt) {
    std::string value = std::to_string(number);
    bool sent = succeeded(rd_kafka_begin_transaction(producer_.get()));
    for (int i = 0; i < kTransactionPartitions; ++i) sent = sent && send(kLedger, i, 0, value);
    if (attempt.deletes) value.clear();
    return sent && send(kTable, 0, attempt.key, value) && send_offset(number) &&
           rd_kafka_flush(producer_.get(), kCallMs) == RD_KAFKA_RESP_ERR_NO_ERROR;
  }

 private:
  bool send(const char* topic, std::int32_t partition, std::int64_t key, std::string& value) {
    const std::string name = fmt::format("{}:{}", id_, key);
    return rd_kafka_producev(producer_.get(), RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_PARTITION(partition),
                             RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_KEY(name.data(), name.size()),
                             RD_KAFKA_V_VALUE((value.empty() ? nullptr : value.data()), value.size()),
                             RD_KAFKA_V_END) == RD_KAFKA_RESP_ERR_NO_ERROR;
  }

  bool send_offset(std::int64_t offset) {
    const auto offsets = no_partitions();
    rd_kafka_topic_partition_list_add(offsets.get(), kLedger, 0)->offset = offset;
    rd_kafka_consumer_group_metadata_t* group = rd_kafka_consumer_group_metadata_new(name_.c_str());
    const bool sent = succeeded(rd_kafka_send_offsets_to_transaction(producer_.get(), offsets.get(), group, kCallMs));
    rd_kafka_consumer_group_metadata_destroy(group);
    return sent;
  }

  const std::size_t id_;
  const std::string name_;
  const rdkafka::Client producer_;
  const rdkafka::Client consumer_;
};

}  // namespace

/// Reads both topics from their start into one of the readings. A reset of its position shows as duplicates.
class TransactionClients::Reader {
 public:
  Reader(TransactionClients& clients, const std::string& servers, Reading TransactionHistory::* reading)
      : clients_(clients),
        reading_(reading),
        consumer_(
            rdkafka::open_client(RD_KAFKA_CONSUMER, rdkafka::new_settings({{"bootstrap.servers", servers},
                                                                           {"group.id", "unused"},
                                                                           {"enable.auto.commit", "false"},
                                                                           {"auto.offset.reset", "earliest"},
                                                                           {"isolation.level", "read_committed"}}))) {
    for (TransactionHistory& history : clients_.histories_) history.*reading_ = {};
    const auto all = no_partitions();
    rd_kafka_topic_partition_list_add_range(all.get(), kLedger, 0, kTransactionPartitions - 1);
    rd_kafka_topic_partition_list_add(all.get(), kTable, 0);
    for (int i = 0; i < all->cnt; ++i) all->elems[i].offset = RD_KAFKA_OFFSET_BEGINNING;
    rd_kafka_poll_set_consumer(consumer_.get());
    rd_kafka_assign(consumer_.get(), all.get());
  }

  /// Reads until nothing comes for a moment.
  void read() {
    while (rd_kafka_message_t* message = rd_kafka_consumer_poll(consumer_.get(), 20)) {
      if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) note(*message);
      rd_kafka_message_destroy(message);
    }
  }

 private:
  void note(const rd_kafka_message_t& message) {
    const std::string key(static_cast<const char*>(message.key), message.key_len);
    Reading& reading = clients_.histories_.at(std::stoul(key)).*reading_;
    if (std::string_view(rd_kafka_topic_name(message.rkt)) == kLedger) {
      reading.partitions.at(static_cast<std::size_t>(message.partition))
          .push_back(std::stoll(rdkafka::text_of(message)));
      return;
    }
    reading.table.push_back({.key = std::stoll(key.substr(key.find(':') + 1))});
    if (message.payload != nullptr) reading.table.back().value = std::stoll(rdkafka::text_of(message));
  }

  TransactionClients& clients_;
  Reading TransactionHistory::* const reading_;
  const rdkafka::Client consumer_;
};

TransactionClients::TransactionClients(std::string servers, std::uint64_t seed) : servers_(std::move(servers)) {
  create_topic(servers_, kLedger, kTransactionPartitions, {});
  create_topic(servers_, kTable, 1,
               {{"cleanup.policy", "compact"},
                {"segment.ms", "1000"},
                {"max.compaction.lag.ms", "2000"},
                {"delete.retention.ms", "10000"}});
  for (std::size_t id = 0; id < kIds; ++id) {
    threads_.emplace_back([this, id, seed](const std::stop_token& stop) { produce(stop, id, seed + id); });
  }
  threads_.emplace_back([this](const std::stop_token& stop) { follow(stop); });
}

void TransactionClients::set_servers(std::string servers) {
  const std::lock_guard guard(mutex_);
  servers_ = std::move(servers);
}

std::string TransactionClients::current_servers() {
  const std::lock_guard guard(mutex_);
  return servers_;
}

void TransactionClients::produce(const std::stop_token& stop, std::size_t id, std::uint64_t seed) {
  std::mt19937_64 random(seed);
  TransactionHistory& history = histories_[id];
  while (!stop.stop_requested()) {
    Instance instance(current_servers(), id);
    for (bool alive = instance.init() && instance.note_offset(history); alive && !stop.stop_requested();) {
      std::this_thread::sleep_for(20ms);
      const bool last = finishing_;  // the last transaction sets a key, by which readers know the end of the table
      const std::int64_t number = std::ssize(history.attempts);
      // Ever more keys, so that some keep an old value through many cleanings.
      history.attempts.push_back({.key = std::uniform_int_distribution<std::int64_t>(0, number / 3)(random),
                                  .deletes = !last && random() % 5 == 0});
      if (!instance.write(number, history.attempts.back()) || random() % 100 == 0) break;
      if (random() % 4 == 0) {
        alive = instance.abort() && instance.note_offset(history);
        continue;
      }
      alive = instance.commit();
      history.attempts.back().ending = alive ? Ending::kCommitted : Ending::kUnknown;
      if (alive && last && instance.note_offset(history)) {
        --producing_;
        return;
      }
    }
  }
}

void TransactionClients::follow(const std::stop_token& stop) {
  Reader reader(*this, current_servers(), &TransactionHistory::live);
  while (!stop.stop_requested() && (producing_ > 0 || !has_last_commits(&TransactionHistory::live))) reader.read();
  following_ = false;
}

bool TransactionClients::has_last_commits(Reading TransactionHistory::* reading) const {
  return std::ranges::all_of(histories_, [reading](const TransactionHistory& history) {
    const std::int64_t last = std::ssize(history.attempts) - 1;
    const Reading& read = history.*reading;
    return !read.table.empty() && read.table.back().value == last &&
           std::ranges::all_of(read.partitions,
                               [last](const auto& each) { return !each.empty() && each.back() == last; });
  });
}

bool TransactionClients::cleaned() const {
  return std::ranges::all_of(histories_, [](const TransactionHistory& history) {
    std::set<std::int64_t> keys;
    return std::ranges::all_of(history.last.table,
                               [&](const TableRecord& each) { return keys.insert(each.key).second; });
  });
}

std::vector<std::string> TransactionClients::finish(std::chrono::seconds timeout) {
  finishing_ = true;
  const bool followed = test::eventually([this] { return !following_; }, timeout);
  threads_.clear();  // stops them, and waits
  if (producing_ > 0) return {"L4: a transactional producer cannot commit after all faults are over"};
  std::vector<std::string> violations;
  if (!followed) violations.emplace_back("L4: the committed reader does not get the last commits");
  bool read = false;
  const auto read_anew = [&] {
    Reader reader(*this, current_servers(), &TransactionHistory::last);
    read = test::eventually(
        [&] {
          reader.read();
          return has_last_commits(&TransactionHistory::last);
        },
        timeout);
    return !read || cleaned();
  };
  if (!test::eventually(read_anew, timeout)) violations.emplace_back("compaction: the table is not cleaned");
  if (!read) violations.emplace_back("L4: a new committed reader does not get the last commits");
  for (std::size_t id = 0; id < kIds; ++id) {
    for (const std::string& violation : check_transactions(histories_[id])) {
      violations.push_back(fmt::format("transactions-{}: {}", id, violation));
    }
  }
  return violations;
}

void TransactionClients::count(std::map<std::string, std::uint64_t>& numbers) const {
  static constexpr std::array kNames{"transactions: committed", "transactions: aborted",
                                     "transactions: outcome unknown"};
  for (const TransactionHistory& history : histories_) {
    for (const Attempt& attempt : history.attempts) ++numbers[kNames.at(static_cast<std::size_t>(attempt.ending))];
    numbers["transactions: offsets checked"] += history.offsets.size();
    numbers["transactions: records left in the compacted topic"] += history.last.table.size();
  }
}

}  // namespace walrus::chaos
