// Transactions and compaction in a chaos run, with librdkafka, which speaks protocol v1. Producers commit, abort, or
// are replaced in the middle of a transaction, while a committed reader follows them. transaction_checker.h says what
// they write and what must hold.
//
// Creates its topics and starts on construction; a thread for each client.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "tests/chaos/transaction_checker.h"

namespace walrus::chaos {

class TransactionClients {
 public:
  /// `servers`: as bootstrap.servers has them.
  TransactionClients(std::string servers, std::uint64_t seed);

  /// Nodes come and go, and a new client must find one.
  void set_servers(std::string servers);

  /// After the faults: each producer commits once more, the table is cleaned, and all is read. Returns the violations.
  std::vector<std::string> finish(std::chrono::seconds timeout);
  /// After finish().
  void count(std::map<std::string, std::uint64_t>& numbers) const;

 private:
  static constexpr std::size_t kIds = 3;
  class Reader;

  std::string current_servers();
  void produce(const std::stop_token& stop, std::size_t id, std::uint64_t seed);
  void follow(const std::stop_token& stop);
  bool has_last_commits(Reading TransactionHistory::* reading) const;
  bool cleaned() const;

  std::mutex mutex_;  // guards servers_
  std::string servers_;
  std::atomic<bool> finishing_ = false;
  std::atomic<std::size_t> producing_ = kIds;
  std::atomic<bool> following_ = true;
  std::array<TransactionHistory, kIds> histories_;  // `live` is the reader's, the rest a producer's until it ends
  std::vector<std::jthread> threads_;
};

}  // namespace walrus::chaos
