#include "stats/topic_traffic.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "tests/fakes/fake_metadata.h"

namespace walrus::stats {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::Key;

class TopicTrafficTest : public testing::Test {
 protected:
  static constexpr Traffic kSome{.records = {2, 4}, .bytes = {20, 40}};

  TopicTrafficTest() {
    cluster_.add_node(NodeId(1));
    for (const char* name : {"a", "b"}) {
      metadata::Command command;
      command.mutable_create_topic()->set_name(name);
      cluster_.apply(command);
    }
  }
  void tick() { traffic_.tick(*cluster_.view(), now_, 2); }

  testing_fakes::FakeMetadata cluster_;
  TopicTraffic traffic_{1};
  io::TimePoint now_;
};

TEST_F(TopicTrafficTest, EveryTopicHasRatesButOnlyTheListedOnesHaveTotals) {
  for (const char* name : {"a", "b", "b"}) traffic_.add(name, kSome, now_);
  tick();
  EXPECT_THAT(traffic_.topics().at("a").rates, ElementsAre(1, 2, 10, 20));
  EXPECT_THAT(traffic_.topics().at("b").rates, ElementsAre(2, 4, 20, 40));
  EXPECT_FALSE(traffic_.topics().at("b").total);
  EXPECT_THAT(traffic_.unlisted().records, ElementsAre(4, 8));
  EXPECT_EQ(traffic_.unlisted_topics(), 1U);
  tick();
  EXPECT_THAT(traffic_.topics().at("a").rates, testing::Each(0));
  EXPECT_EQ(traffic_.topics().at("a").total.value().bytes, kSome.bytes);
}

TEST_F(TopicTrafficTest, ADeletedOrIdleTopicGivesUpItsPlaceInTheList) {
  traffic_.add("deleted", kSome, now_);
  tick();
  traffic_.add("a", kSome, now_);
  now_ += 1h;
  traffic_.add("b", kSome, now_);
  tick();
  EXPECT_THAT(traffic_.topics(), ElementsAre(Key("a"), Key("b")));
  now_ += 1s;
  tick();
  traffic_.add("b", kSome, now_);
  EXPECT_THAT(traffic_.topics(), ElementsAre(Key("b")));
  EXPECT_EQ(traffic_.topics().at("b").total.value().records, kSome.records);
  EXPECT_EQ(traffic_.unlisted().records, kSome.records) << "nothing is counted twice";
}

}  // namespace
}  // namespace walrus::stats
