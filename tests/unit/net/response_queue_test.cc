#include "net/client/response_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

namespace walrus::net {
namespace {

std::string text_of(OutputQueue& output) {
  std::string text;
  for (const std::string_view piece : output.pieces()) text += piece;
  return text;
}

TEST(ResponseQueue, WritesAnAnswerAsSoonAsAllBeforeItAreWritten) {
  ResponseQueue queue;
  OutputQueue output;
  for (int i = 0; i < 3; ++i) queue.open(10);
  queue.complete(2, {{}, "c"}, output);
  queue.complete(1, {{}, "b"}, output);
  EXPECT_EQ(text_of(output), "");
  queue.complete(0, {{}, "a"}, output);
  EXPECT_EQ(text_of(output), std::string("a") + std::string("b") + std::string("c"));
  EXPECT_TRUE(queue.empty());
}

TEST(ResponseQueue, SendsALongBodyFromWhereItLiesAndCopiesAShortOne) {
  ResponseQueue queue;
  OutputQueue output;
  queue.open(10);
  queue.open(10);
  const std::vector<SharedBytes> body = {SharedBytes(std::string(10'000, 'l')), SharedBytes(std::string("short"))};
  queue.complete(1, {{}, "head\n", body}, output);
  EXPECT_EQ(queue.buffered_bytes(), 10 + 5 + 10'005u);
  queue.complete(0, {.head = "OK"}, output);
  EXPECT_EQ(text_of(output), "OK" + std::string("head\n" + std::string(10'000, 'l') + "short"));
  ASSERT_EQ(output.pieces().size(), 3u);
  EXPECT_EQ(output.pieces()[1].data(), body[0].data());
  EXPECT_EQ(queue.buffered_bytes(), 0u);
}

TEST(ResponseQueue, HoldsTheChargesOfTheUnansweredAndTheBytesOfAnswersKept) {
  ResponseQueue queue;
  OutputQueue output;
  queue.open(100);
  queue.open(1000);
  EXPECT_EQ(queue.buffered_bytes(), 1100u);
  queue.complete(1, {{}, "four"}, output);
  EXPECT_EQ(queue.buffered_bytes(), 104u);
  queue.complete(0, {.head = "OK"}, output);
  EXPECT_EQ(queue.buffered_bytes(), 0u);
}

TEST(ResponseQueue, ParkedRequestsAreNotUnderWay) {
  ResponseQueue queue;
  OutputQueue output;
  queue.open(100);
  queue.open(1000);
  for (int i = 0; i < 2; ++i) queue.park(1, 10);
  EXPECT_EQ(queue.in_flight(), 1u);
  EXPECT_EQ(queue.buffered_bytes(), 110u);
  queue.complete(1, {{}, "four"}, output);
  EXPECT_EQ(queue.in_flight(), 1u);
  EXPECT_EQ(queue.kept_bytes(), 4u);
  queue.complete(0, {.head = "OK"}, output);
  EXPECT_EQ(queue.in_flight(), 0u);
  EXPECT_EQ(queue.buffered_bytes(), 0u);
}

TEST(ResponseQueue, GivesTheOrderOfRequestsForAnyOrderOfAnswers) {
  const auto seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  ResponseQueue queue;
  OutputQueue output;
  std::string expected;
  std::vector<std::uint64_t> open;
  for (int i = 0; i < 5000; ++i) {
    if (random() % 2 == 0) {
      open.push_back(queue.open(random() % 100));
      expected += std::to_string(open.back());
    } else if (!open.empty()) {
      std::swap(open[random() % open.size()], open.back());
      queue.complete(open.back(), {{}, std::to_string(open.back())}, output);
      open.pop_back();
    }
    if (random() % 100 == 0) queue.release();
  }
  std::shuffle(open.begin(), open.end(), random);
  for (const auto slot : open) queue.complete(slot, {{}, std::to_string(slot)}, output);
  EXPECT_EQ(text_of(output), expected);
  EXPECT_TRUE(queue.empty());
  EXPECT_EQ(queue.buffered_bytes(), 0u);
}

TEST(ResponseQueueDeathTest, AssertsThatASlotIsAnsweredOnce) {
  ResponseQueue queue;
  OutputQueue output;
  queue.open(0);
  queue.open(0);
  queue.complete(1, {.head = "OK"}, output);
  EXPECT_DEATH(queue.complete(1, {.head = "OK"}, output), "answered twice");
}

}  // namespace
}  // namespace walrus::net
