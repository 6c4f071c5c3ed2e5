// The text of STATE: its fields, and that cached text never differs from text that is written afresh.
#include "leader/state_json.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <random>
#include <string>

#include "io/sim/sim_loop.h"

namespace walrus::leader {
namespace {

using metadata::SegmentState;

metadata::SegmentInfo sealed_segment(std::uint64_t id) {
  metadata::SegmentInfo segment;
  segment.id = SegmentId(id);
  segment.base = Offset(id * 10);
  segment.end = Offset(id * 10 + 10);
  segment.epoch = Epoch(id + 5);
  segment.state = SegmentState::kSealed;
  segment.leader = NodeId(id % 3 + 1);
  segment.replicas = {NodeId(1), NodeId(2)};
  return segment;
}

metadata::SegmentInfo open_segment(std::uint64_t id) {
  metadata::SegmentInfo segment = sealed_segment(id);
  segment.state = SegmentState::kOpen;
  segment.end = {};
  return segment;
}

metadata::PartitionPtr topic_with(metadata::SegmentList segments) {
  metadata::PartitionInfo topic;
  topic.id = PartitionId(7);
  topic.name = "logs";
  topic.topic = std::make_shared<const metadata::TopicInfo>();
  topic.segments = std::move(segments);
  return std::make_shared<const metadata::PartitionInfo>(std::move(topic));
}

metadata::SegmentList segments_up_to(std::uint64_t open) {
  std::vector<metadata::SegmentInfo> segments;
  segments.reserve(open + 1);
  for (std::uint64_t id = 0; id < open; ++id) segments.push_back(sealed_segment(id));
  segments.push_back(open_segment(open));
  return metadata::SegmentList(std::move(segments));
}

/// What the leader of the topic's last segment knows, three records into it.
OpenSegmentState leader_of(const metadata::PartitionPtr& topic) {
  const metadata::SegmentInfo& last = topic->last();
  return {.high_watermark = last.base + 3, .cursor = Offset(4)};
}

class TopicStateTest : public testing::Test {
 protected:
  std::string ask(PartitionStateTexts& states, const metadata::PartitionPtr& topic) {
    return states.json(topic, leader_of(topic));
  }
  std::string without_cache(const metadata::PartitionPtr& topic) {
    PartitionStateTexts fresh(loop_);
    return ask(fresh, topic);
  }

  io::SimWorld world_{1};
  io::Loop& loop_ = world_.make_loop("shard");
  PartitionStateTexts states_{loop_};
};

TEST_F(TopicStateTest, IsTheDocumentedTextFollowedByTheFieldsOfTheFirstWalrus) {
  EXPECT_EQ(ask(states_, topic_with(segments_up_to(1))),
            R"({"topic":"logs","segments":[)"
            R"({"segment_id":0,"leader_node":1,"sealed":true,"entry_count":10,"base_offset":0,"epoch":5,)"
            R"("replicas":[1,2]},)"
            R"({"segment_id":1,"leader_node":2,"sealed":false,"entry_count":3,"base_offset":10,"epoch":6,)"
            R"("replicas":[1,2]}],)"
            R"("cursor_position":4,"total_entries":13,"fsync":"always","start_offset":0,)"
            R"("current_segment":2,"leader_node":2,"last_sealed_entry_offset":10,)"
            R"("sealed_segments":{"1":10},"segment_leaders":{"1":1,"2":2}})");
}

TEST_F(TopicStateTest, HasAnEmptyObjectForATopicWithoutSealedSegments) {
  const auto state = nlohmann::json::parse(ask(states_, topic_with(segments_up_to(0))));
  EXPECT_EQ(state.at("current_segment"), 1);
  EXPECT_EQ(state.at("last_sealed_entry_offset"), 0);
  EXPECT_EQ(state.at("sealed_segments"), nlohmann::json::object());
  EXPECT_EQ(state.at("segment_leaders"), (nlohmann::json{{"1", 1}}));
}

TEST_F(TopicStateTest, IsTheSameAfterWhatTheLeaderKnowsWasReadFromIt) {
  const metadata::PartitionPtr topic = topic_with(segments_up_to(2));
  OpenSegmentState open = leader_of(topic);
  open.default_fsync = {.kind = SyncPolicy::Kind::kNever};
  open.damage = "the end is missing";
  open.last_stable = Offset(21);
  open.held_back_by = R"(","sealed_segments":{)";
  for (const OpenSegmentState& known : {leader_of(topic), open}) {
    const std::string json = states_.json(topic, known);
    EXPECT_EQ(states_.json(topic, parse_open_state(json).value()), json);
  }
}

TEST(OpenSegmentState, IsReadFromTheJsonOfTheFirstRelease) {
  const auto open = parse_open_state(
      R"({"topic":"logs","segments":[],"cursor_position":4,"total_entries":13,"fsync":"always","start_offset":0})");
  ASSERT_TRUE(open);
  EXPECT_EQ(open->cursor, Offset(4));
  EXPECT_EQ(open->high_watermark, Offset(13));
  EXPECT_EQ(open->last_stable, Offset(13));
}

TEST(OpenSegmentState, IsNotReadFromMalformedJson) {
  for (const char* json : {"", "{}", R"({"cursor_position":4)", R"({"cursor_position":"4","total_entries":13})"}) {
    EXPECT_EQ(parse_open_state(json).error().code, ErrorCode::kCorrupt) << json;
  }
}

TEST_F(TopicStateTest, FollowsRollsTrimsAndRepairs) {
  metadata::SegmentList segments = segments_up_to(2 * PartitionStateTexts::kFewSegments);
  std::mt19937 random(20);
  for (int step = 0; step < 400; ++step) {
    switch (random() % 3) {
      case 0:
        segments.change_back() = sealed_segment(segments.back().id.value());
        segments.push_back(open_segment(segments.back().id.value() + 1));
        break;
      case 1:
        if (segments.size() > PartitionStateTexts::kFewSegments + 9) segments.drop_front(random() % 9);
        break;
      default:
        segments.change(random() % (segments.size() - 1)).replicas = {NodeId(random() % 9 + 1)};
    }
    const metadata::PartitionPtr topic = topic_with(segments);
    ASSERT_EQ(ask(states_, topic), without_cache(topic)) << "step " << step;
  }
  EXPECT_GT(states_.cached_bytes(), 0U);
}

TEST_F(TopicStateTest, DropsTheCachedTextAfterAWhileWithoutRequests) {
  ask(states_, topic_with(segments_up_to(PartitionStateTexts::kFewSegments)));
  ASSERT_GT(states_.cached_bytes(), 0U);
  world_.run_for(3 * PartitionStateTexts::kCacheTime);
  EXPECT_EQ(states_.cached_bytes(), 0U);
}

TEST_F(TopicStateTest, CachesNoTextPastItsBound) {
  constexpr std::size_t kBound = 20'000;
  PartitionStateTexts states(loop_, kBound);
  EXPECT_GT(ask(states, topic_with(segments_up_to(PartitionStateTexts::kFewSegments))).size(), kBound);
  EXPECT_EQ(states.cached_bytes(), 0U);
}

}  // namespace
}  // namespace walrus::leader
