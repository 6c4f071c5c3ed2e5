#include <gtest/gtest.h>

#include <map>
#include <random>
#include <ranges>
#include <string>
#include <vector>

#include "metadata/state/partitions/segments.h"
#include "tests/fakes/test_seed.h"

namespace walrus::metadata {
namespace {

constexpr std::uint64_t kChunk = SegmentList::kChunk;

SegmentInfo segment(std::uint64_t id, std::uint64_t hash = 0) {
  SegmentInfo info;
  info.id = SegmentId(id);
  info.hash = hash;
  return info;
}

SegmentList list_of(std::uint64_t first, std::uint64_t count) {
  std::vector<SegmentInfo> segments;
  for (std::uint64_t id = first; id < first + count; ++id) segments.push_back(segment(id));
  return SegmentList(std::move(segments));
}

/// The id and the hash of each segment.
using Content = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
Content content_of(const auto& segments) {
  Content content;
  for (const SegmentInfo& each : segments) content.emplace_back(each.id.value(), each.hash);
  return content;
}

struct Changes {
  std::size_t visited = 0;
  std::map<std::uint64_t, const SegmentInfo*> earlier;  // by id
};
Changes changes(const SegmentList& now, const SegmentList* before) {
  Changes result;
  now.each_changed(before, [&](const SegmentInfo& each, const SegmentInfo* earlier) {
    ++result.visited;
    EXPECT_TRUE(result.earlier.emplace(each.id.value(), earlier).second) << "visited twice";
  });
  return result;
}

TEST(SegmentListTest, IsEmptyAtFirst) {
  const SegmentList list;
  EXPECT_TRUE(list.empty());
  EXPECT_EQ(list.begin(), list.end());
  EXPECT_EQ(list.find(SegmentId(0)), nullptr);
  EXPECT_EQ(changes(list, nullptr).visited, 0u);
}

TEST(SegmentListTest, FindsWhatItHoldsWhereverItBegins) {
  for (const std::uint64_t first : {std::uint64_t{0}, std::uint64_t{1}, kChunk - 1, kChunk, 5 * kChunk + 7}) {
    for (const std::uint64_t count : {std::uint64_t{1}, kChunk - 1, kChunk, kChunk + 1, 3 * kChunk}) {
      const SegmentList list = list_of(first, count);
      ASSERT_EQ(list.size(), count);
      EXPECT_EQ(list.front().id, SegmentId(first));
      EXPECT_EQ(list.back().id, SegmentId(first + count - 1));
      for (std::uint64_t id = first; id < first + count; ++id) EXPECT_EQ(list.find(SegmentId(id))->id, SegmentId(id));
      EXPECT_EQ(list.find(SegmentId(first + count)), nullptr);
      if (first > 0) EXPECT_EQ(list.find(SegmentId(first - 1)), nullptr);
    }
  }
}

TEST(SegmentListTest, ARollOfALongListChangesOnlyItsEnd) {
  SegmentList before = list_of(3, 10'000);
  SegmentList now = before;
  now.change_back().hash = 1;
  now.push_back(segment(10'003));
  const Changes seen = changes(now, &before);
  EXPECT_LE(seen.visited, 2 * kChunk);
  ASSERT_TRUE(seen.earlier.contains(10'002));
  EXPECT_EQ(seen.earlier.at(10'002)->hash, 0u);
  ASSERT_TRUE(seen.earlier.contains(10'003));
  EXPECT_EQ(seen.earlier.at(10'003), nullptr);
}

TEST(SegmentListTest, SegmentsAfterATrimHaveNotChanged) {
  const SegmentList before = list_of(0, 10 * kChunk);
  SegmentList now = before;
  now.drop_front(3 * kChunk + 5);
  EXPECT_EQ(now.front().id, SegmentId(3 * kChunk + 5));
  EXPECT_EQ(changes(now, &before).visited, 0u);
}

/// Compares the list with a vector, and checks that the copies from earlier steps do not change.
TEST(SegmentListTest, IsAVectorWhoseCopiesAreNotTouched) {
  const std::uint64_t seed = test_seed();
  std::mt19937_64 random(seed);
  SCOPED_TRACE(seed);
  std::uint64_t next = random() % 100;
  SegmentList list;
  std::vector<SegmentInfo> oracle;
  struct Old {
    SegmentList list;
    Content content;
  };
  std::vector<Old> old;
  for (std::uint64_t step = 1; step <= 3'000; ++step) {
    const auto choice = random() % 100;
    if (choice < 60 || oracle.empty()) {
      list.push_back(segment(next, step));
      oracle.push_back(segment(next++, step));
    } else if (choice < 98) {
      const std::size_t place = random() % oracle.size();
      list.change(place).hash = step;
      oracle[place].hash = step;
    } else {
      const std::size_t count = random() % oracle.size() + 1;  // sometimes all
      list.drop_front(count);
      oracle.erase(oracle.begin(), oracle.begin() + static_cast<std::ptrdiff_t>(count));
    }
    ASSERT_EQ(content_of(list), content_of(oracle));
    ASSERT_EQ(list.size(), oracle.size());
    if (random() % 20 == 0) old.push_back({list, content_of(oracle)});
    if (old.empty()) continue;

    const Old& some = old[random() % old.size()];
    ASSERT_EQ(content_of(some.list), some.content);
    const Changes seen = changes(list, &some.list);
    for (const SegmentInfo& each : oracle) {
      const SegmentInfo* earlier = some.list.find(each.id);
      const auto visited = seen.earlier.find(each.id.value());
      if (visited != seen.earlier.end()) {
        ASSERT_EQ(visited->second, earlier);
      } else {
        ASSERT_NE(earlier, nullptr) << "a new one was left out: " << each.id.value();
        ASSERT_EQ(earlier->hash, each.hash) << "a changed one was left out: " << each.id.value();
      }
    }
  }
}

/// Compares what the list knows of its evicted run with a look at each segment.
void expect_evicted_run(const SegmentList& list, std::int64_t time_ms) {
  std::size_t run = 0;
  std::uint64_t bytes = 0;
  for (; list[run].evicted; ++run) bytes += list[run].bytes;
  ASSERT_EQ(list.evicted().size(), run);
  EXPECT_EQ(list.evicted_bytes(), bytes);
  EXPECT_EQ(content_of(list.local()),
            content_of(std::ranges::subrange(list.begin() + std::ssize(list.evicted()), list.end())));
  EXPECT_EQ(list.local(list.size() - 1).size(), 1U);
  for (std::size_t i = 0; i < list.skip_older(0, time_ms); ++i) EXPECT_LT(list[i].latest_ms, time_ms);
  EXPECT_EQ(list.skip_older(0, INT64_MAX), run);
}

TEST(SegmentList, KnowsItsRunOfEvictedSegments) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  SegmentList list;
  for (std::uint64_t id = 5; id < 2'000; ++id) {
    SegmentInfo next = segment(id);
    next.end = Offset(1);
    next.bytes = random() % 1'000;
    next.latest_ms = static_cast<std::int64_t>(1 + id + random() % 100);
    list.push_back(next);
    const std::size_t position = list.evicted().size() + random() % 2;
    if (position + 1 < list.size()) list.evict(position);
    if (random() % 100 == 0) list.drop_front(random() % list.size());
    expect_evicted_run(list, static_cast<std::int64_t>(random() % 2'000));
  }
  expect_evicted_run(SegmentList(std::vector(list.begin(), list.end())), 1'900);
}

}  // namespace
}  // namespace walrus::metadata
