#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "base/limits.h"
#include "metadata/state/access/access_changes.h"
#include "metadata/state/mirrors/mirrors.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::metadata {
namespace {

class Promotions : public testing::Test {
 protected:
  Promotions() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    change([](ChangeMirror& mirror) { mirror.mutable_configure(); });
  }

  void change(auto fill) {
    Command command;
    command.mutable_change_mirror()->set_name("east");
    fill(*command.mutable_change_mirror());
    ASSERT_TRUE(cluster_.apply(command).status);
  }
  PartitionId copy(const std::string& topic, std::uint32_t partitions) {
    Command command;
    SetPartitions& create = *command.mutable_set_partitions();
    create.set_name(topic);
    create.set_count(partitions);
    create.mutable_mirrored()->set_mirror("east");
    for (std::uint32_t i = 0; i < partitions; ++i) create.mutable_mirrored()->add_starts(5);
    EXPECT_TRUE(cluster_.apply(command).status);
    return cluster_.view()->find_topic(topic)->id;
  }
  /// Promotes the topic, and records a cut for partition 0.
  void promote(PartitionId topic, const std::string& warning = "") {
    change([&](ChangeMirror& mirror) {
      mirror.mutable_promote()->add_topic_ids(topic.value());
      PromotionRecord::Topic& entry = *mirror.mutable_promote()->mutable_record()->add_topics();
      entry.set_id(topic.value());
      entry.add_cuts(9);
      entry.add_source_ends(12);
      entry.add_warnings(warning);
    });
  }
  MirrorProgressPtr progress(const std::string& partition) {
    return find_progress(*cluster_.view(), *cluster_.view()->find_partition(partition));
  }

  testing_fakes::FakeMetadata cluster_;
};

TEST_F(Promotions, AHaltOvertakesAReportInFlightAndEndsWithAResume) {
  const PartitionId topic = copy("t", 2);
  MirrorProgress reported = *progress("t");
  reported.set_revision(1);
  change([&](ChangeMirror& mirror) { mirror.mutable_halt()->add_topic_ids(topic.value()); });
  change([&](ChangeMirror& mirror) {
    mirror.mutable_report()->set_node_id(1);
    *mirror.mutable_report()->add_partitions() = reported;
  });
  EXPECT_TRUE(progress("t")->stopped() && progress("t")->halted() && progress("t#1")->halted());
  change([](ChangeMirror& mirror) { mirror.mutable_restart(); });
  EXPECT_FALSE(progress("t")->stopped());
}

TEST_F(Promotions, TheRecordIsKeptOnceWithEveryPartitionAndOutlivesItsMirrorInASnapshot) {
  const PartitionId topic = copy("t", 2);
  promote(topic);
  promote(topic);
  change([](ChangeMirror& mirror) { mirror.mutable_remove(); });
  ClusterState restored;
  ASSERT_TRUE(restored.restore(cluster_.state().snapshot()));
  const ViewPtr view = restored.view();
  ASSERT_EQ(view->mirrors().promotions.size(), 1U);
  const PromotionRecord::Topic& entry = view->mirrors().promotions.begin()->second->topics(0);
  ASSERT_EQ(entry.cuts_size(), 2);
  EXPECT_EQ(entry.cuts(0), 9U);
  EXPECT_EQ(entry.cuts(1), 5U);
  EXPECT_EQ(entry.uncertain_cuts(0), 1U);
}

TEST_F(Promotions, ACopiedAclStaysWhileAnyMirrorHasItAndADenyOutlivesItsMirror) {
  const Acl allow{.name = "t", .user = "shop"};
  const Acl deny{.name = "t", .user = "guest", .deny = true};
  const auto apply = [&](const std::string& mirror, auto fill) {
    Command command;
    command.mutable_change_mirror()->set_name(mirror);
    fill(*command.mutable_change_mirror());
    ASSERT_TRUE(cluster_.apply(command).status);
  };
  const auto copy_both = [&](const std::string& mirror, bool adds) {
    apply(mirror, [&](ChangeMirror& to) {
      for (const Acl& acl : {allow, deny}) {
        write_acl(acl, adds ? *to.mutable_copy_acls()->add_add() : *to.mutable_copy_acls()->add_remove());
      }
    });
  };
  const auto present = [&] {
    return std::pair(cluster_.view()->access()->acls.contains(allow), cluster_.view()->access()->acls.contains(deny));
  };
  apply("west", [](ChangeMirror& mirror) { mirror.mutable_configure(); });
  copy_both("east", true);
  copy_both("west", true);
  copy_both("east", false);
  EXPECT_EQ(present(), std::pair(true, true));
  copy_both("east", true);
  apply("west", [](ChangeMirror& mirror) { mirror.mutable_remove(); });
  copy_both("east", false);
  EXPECT_EQ(present(), std::pair(false, true));
}

TEST_F(Promotions, CompactionOfACopyStopsAtTheLastReadingOfTheSourcesConfigs) {
  const PartitionId topic = copy("t", 1);
  const auto limit = [&] { return compaction_limit(*cluster_.view(), *cluster_.view()->find_partition(topic)); };
  EXPECT_EQ(limit(), 0U);
  change([](ChangeMirror& mirror) { mirror.mutable_note_refresh()->set_configs_read_after(3); });
  EXPECT_EQ(limit(), 3U);
  promote(topic);
  EXPECT_EQ(limit(), cluster_.view()->version());
}

TEST_F(Promotions, TheOldestRecordsMakeRoom) {
  constexpr std::size_t kWarningBytes = 200 * limits::kKiB;
  constexpr std::size_t kKept = limits::kMaxPromotionBytes / kWarningBytes;
  for (std::size_t i = 0; i < kKept + 2; ++i) {
    promote(copy("t" + std::to_string(i), 1), std::string(kWarningBytes, 'w'));
  }
  const ViewPtr view = cluster_.view();
  EXPECT_EQ(view->mirrors().promotions.size(), kKept);
  EXPECT_EQ(view->mirrors().promotions.begin()->second->topics(0).id(), view->find_topic("t2")->id.value());
}

}  // namespace
}  // namespace walrus::metadata
