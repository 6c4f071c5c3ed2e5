// A clean stop does not wait for waiting clients: they hear at once that the node ends, whatever they were doing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "base/limits.h"
#include "tests/harness/single_node.h"
#ifdef STALLED_DISK
#include "tests/harness/stalled_disk.h"
#endif

namespace walrus::test {
namespace {

constexpr const char* kShuttingDown = "ERR shutting down: not carried out";

class CleanStop : public SingleNode {
 protected:
  void SetUp() override {
    SingleNode::SetUp();
    EXPECT_EQ(node_.request("REGISTER logs"), "OK");
  }
  void TearDown() override {}  // each test stops the node itself

  /// Connections that the node has taken up, and that have each sent `requests` since.
  std::vector<Connection> clients(std::size_t count, const std::string& requests = {}) {
    std::vector<Connection> made;
    for (std::size_t i = 0; i < count; ++i) {
      made.push_back(node_.connect());
      EXPECT_EQ(made.back().request("STATE logs").substr(0, 2), "OK");
      made.back().send_bytes(requests);
    }
    return made;
  }

  /// The stop must take less than the time that a client has to close its side, or to take a reply.
  void expect_quick_stop() {
    const auto begin = std::chrono::steady_clock::now();
    node_.stop();
    EXPECT_LT(std::chrono::steady_clock::now() - begin, limits::kLingerTimeout);
  }

  static void expect_told(std::vector<Connection>& waiting) {
    for (Connection& client : waiting) {
      ASSERT_EQ(client.receive_unless_closed(), kShuttingDown);
      ASSERT_TRUE(client.closed_by_peer());
    }
  }
};

TEST_F(CleanStop, DoesNotWaitForIdleConnections) {
  auto idle = clients(200);
  expect_quick_stop();
  for (Connection& client : idle) ASSERT_TRUE(client.closed_by_peer());
}

TEST_F(CleanStop, EndsTheThreadThatCompresses) {
  ASSERT_EQ(node_.request("REGISTER packed compression.type=gzip"), "OK");
  const std::string value(2'000, 'v');
  ASSERT_EQ(node_.request("PUT packed " + value), "OK");
  EXPECT_EQ(node_.request("GET packed"), "OK " + value);
  std::string puts;
  for (int i = 0; i < 20; ++i) puts += frame("PUT packed " + value);
  const auto writers = clients(10, puts);
  node_.stop();
}

TEST_F(CleanStop, TellsReadersThatWaitForRecords) {
  auto waiting = clients(20, frame("FETCH logs latest wait=60000"));
  expect_quick_stop();
  expect_told(waiting);
}

TEST_F(CleanStop, TellsGroupsThatWaitForRecords) {
  auto waiting = clients(20, frame("READ logs billing wait=60000"));
  expect_quick_stop();
  expect_told(waiting);
}

TEST_F(CleanStop, TellsWorkersThatWaitForALease) {
  EXPECT_EQ(node_.request("QUEUE logs mail"), "OK");
  auto waiting = clients(20, frame("LEASE logs mail wait=60000"));
  expect_quick_stop();
  expect_told(waiting);
}

TEST_F(CleanStop, DoesNotWaitForAProgramThatFollowsATopic) {
  const auto errors = folder_ / "errors";
  EXPECT_EQ(node_.request("PUT logs first"), "OK");
  Process tail =
      Process::start({.arguments = {walrus_cli_path(), "--addr", "127.0.0.1:" + std::to_string(node_.client_port()),
                                    "tail", "logs", "--follow"},
                      .output = folder_ / "output",
                      .errors = errors});
  ASSERT_TRUE(eventually([&] { return node_.metrics().at("connections") >= 2; })) << read_file(errors);
  expect_quick_stop();
}

TEST_F(CleanStop, DoesNotWaitForClientsThatTakeNoReplies) {
  const std::string record(60'000, 'x');
  for (int i = 0; i < 20; ++i) ASSERT_EQ(node_.request("PUT logs " + record), "OK");
  std::string fetches;
  for (int i = 0; i < 8; ++i) fetches += frame("FETCH logs 0");  // more than the sockets take
  const auto silent = clients(20, fetches);
  expect_quick_stop();
}

TEST_F(CleanStop, DoesNotWaitForTheRestOfAFrame) {
  auto halves = clients(20, frame("PUT logs half").substr(0, 9));
  expect_quick_stop();
  for (Connection& client : halves) ASSERT_TRUE(client.closed_by_peer());
}

#ifdef STALLED_DISK
TEST_F(CleanStop, RefusesRequestsForAsLongAsAnEarlierOneWaitsForTheDisk) {
  const auto stalled = folder_ / "stalled";
  node_.stop();
  node_.options().environment = switched_disk({.stalled = stalled, .part_of_path = "/wal/"});
  node_.start_and_wait();
  Connection writer = node_.connect();
  ASSERT_EQ(writer.request("PUT logs first"), "OK");
  std::ofstream(stalled).close();
  writer.send_bytes(frame("PUT logs a") + frame("PUT logs b"));  // a lone record would be written on the loop
  ASSERT_FALSE(writer.closed_by_peer(500ms));                    // no reply either: the write waits for the disk
  ASSERT_THAT(node_.request("METRICS"), ::testing::StartsWith("OK"));

  node_.ask_to_stop();
  ASSERT_TRUE(eventually([&] { return !accepts_connections(node_.client_port()); }));
  std::this_thread::sleep_for(5 * limits::kGoodbyeTime);
  writer.send("PUT logs late");
  std::filesystem::remove(stalled);
  EXPECT_EQ(writer.receive_unless_closed(), "OK");
  EXPECT_EQ(writer.receive_unless_closed(), "OK");
  EXPECT_EQ(writer.receive_unless_closed(), kShuttingDown);
  node_.wait_until_stopped();
}

TEST_F(CleanStop, FailsIfTheDiskDoesNotAnswerInTime) {
  const auto stalled = folder_ / "stalled";
  node_.stop();
  node_.options().environment = switched_disk({.stalled = stalled, .part_of_path = "/topics/"});
  node_.start_and_wait();
  std::ofstream(stalled).close();
  ASSERT_EQ(node_.request("PUT logs kept"), "OK");
  node_.ask_to_stop();
  EXPECT_EQ(node_.wait_until_ended(), (Ended{.code = 1, .signal = 0}));
  std::filesystem::remove(stalled);
  node_.start_and_wait();
  EXPECT_EQ(node_.request("GET logs"), "OK kept");
  node_.stop();
}
#endif

}  // namespace
}  // namespace walrus::test
