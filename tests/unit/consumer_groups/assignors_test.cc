#include "consumer_groups/assignors.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <random>

#include "tests/fakes/test_seed.h"

namespace walrus::consumer_groups {
namespace {

class Assignors : public testing::Test {
 protected:
  static constexpr std::size_t kMembers = 9;

  std::vector<std::size_t> some_members() {
    std::vector<std::size_t> all(kMembers);
    std::iota(all.begin(), all.end(), 0);
    std::vector<std::size_t> some;
    std::ranges::sample(all, std::back_inserter(some), static_cast<long>(1 + random_() % kMembers), random_);
    return some;
  }
  void draw_topics(bool same_subscribers) {
    topics_.clear();
    const std::vector<std::size_t> common = some_members();
    for (std::uint64_t id = 1 + random_() % 3; id <= 4; ++id) {
      topics_.push_back({PartitionId(id), static_cast<std::uint32_t>(1 + random_() % 12),
                         same_subscribers ? common : some_members()});
    }
  }
  /// The members that own each partition. Checks that every partition has owners, and that they are all subscribers.
  std::map<TopicPartition, std::vector<std::size_t>> owners(const Assignments& assignments) const {
    std::map<TopicPartition, std::vector<std::size_t>> found;
    for (std::size_t member = 0; member < kMembers; ++member) {
      EXPECT_TRUE(std::ranges::is_sorted(assignments[member]));
      for (const TopicPartition& partition : assignments[member]) found[partition].push_back(member);
    }
    std::size_t partitions = 0;
    for (const SubscribedTopic& topic : topics_) {
      for (std::uint32_t index = 0; index < topic.partitions; ++index, ++partitions) {
        const std::vector<std::size_t>& members = found[{topic.id, index}];
        EXPECT_TRUE(!members.empty() && std::ranges::includes(topic.subscribers, members));
      }
    }
    EXPECT_EQ(found.size(), partitions);
    return found;
  }

  std::mt19937_64 random_{test_seed()};
  std::vector<SubscribedTopic> topics_;
  Assignments now_ = Assignments(kMembers);
};

TEST_F(Assignors, UniformLeavesNoPartitionThatALighterSubscriberCouldTake) {
  for (int round = 0; round < 200; ++round) {
    draw_topics(round % 2 == 0);
    now_ = assign_uniformly(topics_, now_);
    for (const auto& [partition, members] : owners(now_)) {
      ASSERT_EQ(members.size(), 1U);
      for (const std::size_t other : std::ranges::find(topics_, partition.topic, &SubscribedTopic::id)->subscribers) {
        ASSERT_LE(now_[members[0]].size(), now_[other].size() + 1);
      }
    }
    ASSERT_EQ(assign_uniformly(topics_, now_), now_);
  }
}

TEST_F(Assignors, UniformMovesNothingBetweenMembersThatStay) {
  for (int round = 0; round < 200; ++round) {
    draw_topics(true);
    const std::vector<SubscribedTopic> with_all = topics_;
    if (topics_[0].subscribers.size() == 1) continue;
    for (SubscribedTopic& topic : topics_) topic.subscribers.pop_back();
    const Assignments before = assign_uniformly(topics_, now_);
    const Assignments joined = assign_uniformly(with_all, before);
    now_ = assign_uniformly(topics_, joined);
    for (const std::size_t member : topics_[0].subscribers) {
      ASSERT_TRUE(std::ranges::includes(before[member], joined[member]));
      ASSERT_TRUE(std::ranges::includes(now_[member], joined[member]));
    }
  }
}

TEST_F(Assignors, RangeDividesEqualTopicsAlike) {
  const PartitionId a(1);
  const PartitionId b(2);
  topics_ = {{a, 3, {0, 2}}, {b, 3, {0, 2}}};
  EXPECT_EQ(assign_ranges(topics_, 3), (Assignments{{{a, 0}, {a, 1}, {b, 0}, {b, 1}}, {}, {{a, 2}, {b, 2}}}));
}

TEST_F(Assignors, AShareGroupHasNoIdleMemberAndNoCrowdedPartition) {
  for (int round = 0; round < 200; ++round) {
    draw_topics(false);
    now_ = assign_shared(topics_, now_);
    const auto found = owners(now_);
    for (const SubscribedTopic& topic : topics_) {
      for (const std::size_t member : topic.subscribers) {
        ASSERT_GT(std::ranges::count(now_[member], topic.id, &TopicPartition::topic), 0);
      }
      for (std::uint32_t index = 0; index < topic.partitions; ++index) {
        ASSERT_LE(found.at({topic.id, index}).size(), (topic.subscribers.size() - 1) / topic.partitions + 1);
      }
    }
    ASSERT_EQ(assign_shared(topics_, now_), now_);
  }
}

}  // namespace
}  // namespace walrus::consumer_groups
