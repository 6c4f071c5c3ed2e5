#include "net/client/output_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

#include "tests/fakes/test_seed.h"

namespace walrus::net {
namespace {

std::string front_of(OutputQueue& queue) {
  std::string text;
  for (const std::string_view piece : queue.pieces()) text += piece;
  return text;
}

TEST(OutputQueue, SendsSharedBytesFromWhereTheyLie) {
  OutputQueue queue;
  const SharedBytes shared(std::string(100'000, 's'));
  queue.text() += "before";
  queue.append(shared);
  queue.text() += "behind";
  ASSERT_EQ(queue.pieces().size(), 3u);
  EXPECT_EQ(queue.pieces()[1].data(), shared.data());
  EXPECT_EQ(queue.size(), 100'012u);
}

TEST(OutputQueue, LetsGoOfSharedBytesOnceTheyAreSent) {
  OutputQueue queue;
  auto owner = std::make_shared<const std::string>("bytes");
  queue.append(SharedBytes(owner, *owner));
  queue.drop(4);
  EXPECT_EQ(owner.use_count(), 2);
  queue.drop(1);
  EXPECT_EQ(owner.use_count(), 1);
  EXPECT_TRUE(queue.empty());
}

TEST(OutputQueue, CountsSharedBytesAsHeldUntilTheLastOfThemIsSent) {
  OutputQueue queue;
  queue.append(SharedBytes(std::string(10'000, 's')));
  queue.text() += "behind";
  queue.drop(9'999);
  EXPECT_EQ(queue.size(), 7u);
  EXPECT_EQ(queue.buffered_bytes(), 10'006u);
  queue.drop(1);
  EXPECT_EQ(queue.buffered_bytes(), 6u);
}

TEST(OutputQueue, KeepsNothingOfWhatWasSentWhileItIsNeverEmpty) {
  OutputQueue queue;
  const SharedBytes shared(std::string(10, 's'));
  queue.append(shared);
  queue.append(shared);
  const std::size_t before = queue.allocated_bytes();
  for (int i = 0; i < 10'000; ++i) {
    queue.append(shared);
    queue.drop(shared.size());
  }
  EXPECT_EQ(queue.size(), 20u);
  EXPECT_LE(queue.allocated_bytes(), before + 1000);
}

TEST(OutputQueue, KeepsNoMemoryWhenReleasedEmpty) {
  OutputQueue queue;
  queue.text() += std::string(10'000, 't');
  queue.append(SharedBytes(std::string(10'000, 's')));
  queue.release();
  EXPECT_EQ(queue.size(), 20'000u) << "what is not sent stays";
  queue.drop(20'000);
  queue.release();
  EXPECT_EQ(queue.allocated_bytes(), 0u);
}

TEST(OutputQueue, HoldsLittleMoreThanItsTextWhileItsClientFallsBehind) {
  std::mt19937 random(test_seed());
  OutputQueue queue;
  std::string expected;
  std::size_t sent = 0;
  for (int i = 0; i < 400; ++i) {
    const std::string bytes(1 + random() % 60'000, static_cast<char>('a' + i % 26));
    random() % 4 == 0 ? queue.append(SharedBytes(bytes)) : void(queue.text() += bytes);
    expected += bytes;
    const std::size_t taken = std::min<std::size_t>(random() % 30'000, queue.pieces().front().size());
    ASSERT_EQ(queue.pieces().front().substr(0, taken), expected.substr(sent, taken));
    queue.drop(taken);
    sent += taken;
    ASSERT_LE(queue.allocated_bytes(), queue.size() + 3 * OutputQueue::kFullTextBytes);
  }
  for (std::string front; !(front = front_of(queue)).empty(); sent += front.size()) {
    ASSERT_EQ(front, expected.substr(sent, front.size()));
    queue.drop(front.size());
  }
  EXPECT_EQ(sent, expected.size());
}

TEST(OutputQueue, GivesTheBytesInTheOrderInWhichTheyCame) {
  const auto seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  OutputQueue queue;
  std::string expected;
  char next = 'a';
  for (int i = 0; i < 20'000; ++i) {
    const std::string bytes(random() % 20, next);
    next = next == 'z' ? 'a' : static_cast<char>(next + 1);
    const auto kind = random() % 4;
    if (kind == 0) {
      queue.text() += bytes;
      expected += bytes;
    } else if (kind == 1) {
      queue.append(SharedBytes(bytes));
      expected += bytes;
    } else {
      const std::string front = front_of(queue);
      ASSERT_TRUE(expected.starts_with(front));
      ASSERT_EQ(front.empty(), expected.empty());
      ASSERT_LE(queue.pieces().size(), OutputQueue::kMaxPieces);
      const std::size_t sent = front.empty() ? 0 : random() % front.size() + 1;
      queue.drop(sent);
      expected.erase(0, sent);
    }
    ASSERT_EQ(queue.size(), expected.size());
  }
}

}  // namespace
}  // namespace walrus::net
