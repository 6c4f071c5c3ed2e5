// What a real walrusd needs of memory when nothing happens, and that nobody can make it need more than it says.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

#include "base/limits.h"
#include "base/memory_pools.h"
#include "net/client/response_budget.h"
#include "tests/harness/single_node.h"
#include "tests/harness/stalled_disk.h"
#include "tests/memory/resident.h"

namespace walrus::test {
namespace {

using std::chrono_literals::operator""ms;

/// What may be resident when `bytes` are held: the allocator's size classes, what was freed and is not given back yet,
/// and buffers of which a part is held.
constexpr std::size_t resident_for(std::size_t bytes) { return bytes + bytes / 2 + 24 * kMiB; }

constexpr std::size_t kIdleNode = 40 * kMiB;
constexpr std::size_t kIdleConnection = 16 * 1024;

class Memory : public SingleNode {
 protected:
  std::size_t resident() const { return resident_bytes(node_.pid()); }
  static std::size_t shards() {
    const char* number = std::getenv("WALRUS_TEST_SHARDS");
    return number == nullptr ? 1 : std::strtoul(number, nullptr, 10);
  }
};

/// As many connections as a node takes, and this process may have, up to `wanted`.
std::size_t connections_allowed(std::size_t wanted) {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  return std::min<std::size_t>(wanted, limit.rlim_cur / 2);
}

TEST_F(Memory, AnIdleNodeNeedsLittle) { EXPECT_LE(resident(), kIdleNode); }

TEST_F(Memory, AnIdleConnectionNeedsLittleAlsoAfterItWasBusy) {
  const std::size_t count = connections_allowed(10'000);
  ASSERT_GE(count, 500U) << "the system lets this process have too few connections for the test to say anything";
  EXPECT_EQ(node_.request("REGISTER idle"), "OK");
  const std::size_t before = resident();
  std::vector<Connection> connections;
  for (std::size_t i = 0; i < count; ++i) connections.push_back(node_.connect());
  // Each connection has used buffers: several requests at once, and half of one that is completed later.
  const std::string put = frame("PUT idle " + std::string(1000, 'x'));
  for (Connection& connection : connections) connection.send_bytes(put + put + put.substr(0, 500));
  for (Connection& connection : connections) connection.send_bytes(put.substr(500));
  for (Connection& connection : connections) {
    for (int i = 0; i < 3; ++i) ASSERT_EQ(connection.receive(), "OK");
  }
  const auto bytes_each = [&] { return (resident() - std::min(before, resident())) / count; };
  EXPECT_TRUE(eventually([&] { return bytes_each() <= kIdleConnection; }))
      << bytes_each() << " bytes for each of " << count;
  RecordProperty("bytes_each", static_cast<int>(bytes_each()));
  std::printf("%zu bytes for each of %zu connections\n", bytes_each(), count);
}

TEST_F(Memory, AReaderThatWaitsNeedsLittleAndGetsTheRecord) {
  const std::size_t count = connections_allowed(10'000);
  ASSERT_GE(count, 500U) << "the system lets this process have too few connections for the test to say anything";
  EXPECT_EQ(node_.request("REGISTER news"), "OK");
  const std::size_t before = resident();
  std::vector<Connection> readers;
  const std::string fetch = frame("FETCH news 0 wait=60000");
  for (std::size_t i = 0; i < count; ++i) {
    readers.push_back(node_.connect());
    readers.back().send_bytes(fetch);
  }
  EXPECT_EQ(node_.request("STATE news").substr(0, 2), "OK");  // others go on
  EXPECT_LE((resident() - std::min(before, resident())) / count, kIdleConnection);
  EXPECT_EQ(node_.request("PUT news they-are-all-told"), "OK");
  for (Connection& reader : readers) ASSERT_THAT(reader.receive(), ::testing::EndsWith("they-are-all-told"));
}

TEST_F(Memory, ReadersThatTakeNothingAreHeldBackAtTheirBound) {
  constexpr std::size_t kReaders = 16;
  constexpr std::size_t kRecordBytes = 60'000;
  constexpr std::size_t kRecords = 4'000;  // 240 MB, far beyond all bounds below
  // Otherwise the figure includes what the writes have freed, and the allocator keeps for 10 s, by chance of timing.
  node_.stop();
  node_.options().environment["MALLOC_CONF"] = "dirty_decay_ms:0,muzzy_decay_ms:0";
  node_.start_and_wait();
  EXPECT_EQ(node_.request("REGISTER slow"), "OK");
  Connection writer = node_.connect();
  const std::string put = frame("PUT slow " + std::string(kRecordBytes, 'x'));
  for (std::size_t i = 0; i < kRecords; i += 40) {
    for (int j = 0; j < 40; ++j) writer.send_bytes(put);
    for (int j = 0; j < 40; ++j) ASSERT_EQ(writer.receive(), "OK");
  }
  const std::size_t before = resident();
  std::vector<Connection> readers;
  std::string gets;
  for (int i = 0; i < 4'000; ++i) gets += frame("GET slow");
  for (std::size_t i = 0; i < kReaders; ++i) readers.push_back(node_.connect());
  std::size_t highest = 0;
  for (Connection& reader : readers) {
    reader.send_what_fits(gets, 100ms);
    highest = std::max(highest, resident());
  }
  // On a machine of any speed, the node takes records for the readers until all are at their bound.
  ASSERT_TRUE(eventually([&] {
    highest = std::max(highest, resident());
    const auto cursors = nlohmann::json::parse(node_.request("CURSORS slow").substr(3));
    return !cursors.empty() && cursors[0].at("offset") >= kReaders * (limits::kMaxPipelinedBytes / kRecordBytes - 1);
  }));
  // Nobody has read a byte; others go on.
  for (int i = 0; i < 100; ++i) {
    ASSERT_EQ(writer.request("PUT slow small"), "OK");
    highest = std::max(highest, resident());
  }
  EXPECT_LE(highest, before + resident_for(kReaders * limits::kMaxPipelinedBytes))
      << (highest - before) / kMiB << " MiB for " << kReaders << " readers";
  std::printf("%zu MiB for %zu readers\n", (highest - before) / kMiB, kReaders);
}

TEST_F(Memory, RepliesThatNobodyTakesHaveABoundForAllReadersTogether) {
  const std::size_t count = connections_allowed(400);
  ASSERT_GE(count, 200U) << "the system lets this process have too few connections for the test to say anything";
  EXPECT_EQ(node_.request("REGISTER slow"), "OK");
  Connection writer = node_.connect();
  const std::string record(60'000, 'x');
  for (int i = 0; i < 40; ++i) ASSERT_EQ(writer.request("PUT slow " + record), "OK");
  Connection reader = node_.connect();
  ASSERT_THAT(reader.request("FETCH slow 0"), ::testing::StartsWith("OK 0 "));
  const std::size_t before = resident();
  std::string fetches;
  for (int i = 0; i < 8; ++i) fetches += frame("FETCH slow 0");  // more than the sockets take
  std::vector<Connection> silent;
  std::size_t highest = 0;
  for (std::size_t i = 0; i < count; ++i) {
    silent.push_back(node_.connect());
    silent.back().send_bytes(fetches);
    highest = std::max(highest, resident());
  }
  // Others read and write.
  for (int i = 0; i < 50; ++i) {
    ASSERT_THAT(reader.request("FETCH slow 0"), ::testing::StartsWith("OK 0 "));
    ASSERT_THAT(node_.request("FETCH slow 0"), ::testing::StartsWith("OK 0 "));
    ASSERT_EQ(writer.request("PUT slow small"), "OK");
    highest = std::max(highest, resident());
  }
  constexpr std::size_t kBound = net::kMaxResponseBudgetBytes + net::kMaxInProgressBytes;
  EXPECT_LE(highest, before + resident_for(shards() * kBound)) << (highest - before) / kMiB << " MiB";
  for (Connection& client : silent) {
    ASSERT_THAT(client.receive(), ::testing::StartsWith("OK 0 ")) << "asked for nothing";
  }
}

class StalledDisk : public Memory {
 protected:
  void SetUp() override {
    node_.options().environment = switched_disk({.stalled = switch_});
    Memory::SetUp();
  }
  void stall() const { std::ofstream(switch_).put('\n'); }
  void go_on() const { std::filesystem::remove(switch_); }

 private:
  const std::filesystem::path switch_ = folder_ / "stalled";
};

TEST_F(StalledDisk, WritersAreHeldBackAtTheirBoundAndAllAreAnsweredLater) {
  constexpr std::size_t kWriters = 100;
  constexpr std::size_t kRecordBytes = 10'000;
  constexpr std::size_t kRecordsEach = 1'000;  // 10 MB of each writer, more than one connection may have pending
  for (std::size_t i = 0; i < 8; ++i) EXPECT_EQ(node_.request("REGISTER stall-" + std::to_string(i)), "OK");
  std::vector<Connection> writers;
  for (std::size_t i = 0; i < kWriters; ++i) writers.push_back(node_.connect());
  for (std::size_t i = 0; i < kWriters; ++i) {
    ASSERT_EQ(writers[i].request("PUT stall-" + std::to_string(i % 8) + " first"), "OK");
  }
  const std::size_t before = resident();
  stall();
  std::size_t highest = before;
  std::size_t sent = 0;
  for (std::size_t i = 0; i < kWriters; ++i) {
    const std::string put = frame("PUT stall-" + std::to_string(i % 8) + " " + std::string(kRecordBytes, 'x'));
    std::string all;
    for (std::size_t record = 0; record < kRecordsEach; ++record) all += put;
    sent += writers[i].send_what_fits(all, 50ms);
    highest = std::max(highest, resident());
  }
  const std::size_t bound = kLargestMemory.writes + kLargestMemory.wal_queue + kLargestMemory.unwritten;
  EXPECT_LE(highest, before + resident_for(shards() * bound)) << (highest - before) / kMiB << " MiB";
  EXPECT_GE(sent, 20 * kMiB) << "too little was sent for this to say anything";
  go_on();
  // On a busy machine the stall outlasts the time for which a request may be delayed.
  const auto answered = ::testing::AnyOf("OK", ::testing::StartsWith("ERR timed out: not carried out"));
  for (Connection& writer : writers) ASSERT_THAT(writer.receive(), answered);
  EXPECT_EQ(node_.request("PUT stall-0 last"), "OK");
}

}  // namespace
}  // namespace walrus::test
