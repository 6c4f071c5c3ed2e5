// Who has set a dead-letter topic, and since when a share group has a topic.
#include <gtest/gtest.h>

#include <string>

#include "metadata/state/access/access_changes.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/cursors/dead_letter_rules.h"
#include "metadata/state/cursors/queue_message.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::metadata {
namespace {

class QueueUsers : public testing::Test {
 protected:
  QueueUsers() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    set_partitions(1);
  }

  void apply(const Command& command) { ASSERT_TRUE(cluster_.apply(command).status); }
  PartitionPtr partition(std::uint32_t index) { return cluster_.view()->find_partition(partition_name("jobs", index)); }
  void set_partitions(std::uint32_t count) {
    Command command;
    command.mutable_set_partitions()->set_name("jobs");
    command.mutable_set_partitions()->set_count(count);
    if (count > 1) command.mutable_set_partitions()->set_topic_id(partition(0)->id.value());
    apply(command);
  }
  void configure(const GroupConfigs& configs, const std::string& user = {}) {
    Command command;
    SetGroupConfigs& set = *command.mutable_set_group_configs();
    set.set_group("mail");
    *set.mutable_configs() = to_config_list(configs);
    *set.mutable_expected() = to_config_list(group_configs(*cluster_.view(), "mail"));
    if (!user.empty()) set.mutable_dead_topic_set_by()->set_user(user);
    apply(command);
  }
  /// The view of a node that starts from a snapshot.
  ViewPtr restored() {
    ClusterState state;
    EXPECT_TRUE(state.restore(cluster_.state().snapshot()));
    EXPECT_EQ(state.broken_invariant(), "");
    return state.view();
  }
  /// Adds a queue to partition 0, as a version before Feature::kQueueUsers does.
  void add_queue() {
    Command command;
    CommitCursors::Position& position = *command.mutable_commit_cursors()->add_positions();
    position.set_topic_id(partition(0)->id.value());
    position.set_epoch(partition(0)->last().epoch.value());
    position.set_group("mail");
    position.set_revision(1);
    position.set_generation(cluster_.view()->version());
    QueueInfo queue{.settings = share_queue_settings()};
    queue.settings.of_share_group = true;
    *position.mutable_queue() = to_message(queue);
    apply(command);
  }
  std::string set_by() { return configured_group(*restored(), "mail").dead_topic_set_by.value_or(Principal()).user; }
  bool is_added(std::uint32_t index) { return was_added_under(*restored(), *partition(index), "mail"); }

  testing_fakes::FakeMetadata cluster_;
};

TEST_F(QueueUsers, AUserStaysWithTheDeadLetterTopicThatItHasSetAndWithNoOther) {
  const std::string dead(kDeadTopicConfig);
  configure({{dead, "dead"}}, "ann");
  configure({{dead, "dead"}, {"other", "1"}});
  EXPECT_EQ(set_by(), "ann");
  configure({{dead, "dead"}, {"other", "1"}}, "bob");
  EXPECT_EQ(set_by(), "bob");
  configure({{dead, "another"}});
  EXPECT_EQ(set_by(), "");
}

TEST_F(QueueUsers, SettingsOfAnEarlierLevelNeedNoAcl) {
  Command command;
  Right& right = *command.mutable_change_rights()->add_remove();
  write_acl({.resource = Resource::kTopic, .name = "*", .user = "ANONYMOUS"}, right);
  apply(command);
  QueueInfo queue{.settings = {.dead_topic = "dead"}};
  EXPECT_TRUE(check_dead_letters(*cluster_.view(), "jobs", queue.settings));
  queue.settings.dead_topic_set_by = {.user = "ANONYMOUS", .address = "::1"};
  queue.settings.subscriber = {.user = "bob", .subject = "CN=bob", .by_password = true};
  queue.settings.subscriber_wrote = true;
  EXPECT_FALSE(check_dead_letters(*cluster_.view(), "jobs", queue.settings));
  EXPECT_EQ(queue_from(to_message(queue), Offset(0)).value(), queue);
  EXPECT_FALSE(allowed_at(level_of(Feature::kQueueUsers) - 1, to_message(queue)));
}

TEST_F(QueueUsers, TheNextMemberBecomesTheSubscriberOfAQueueFromAnEarlierLevel) {
  add_queue();
  Command command;
  Right& right = *command.mutable_change_rights()->add_remove();
  write_acl({.resource = Resource::kTopic, .name = "*", .user = "ANONYMOUS"}, right);
  apply(command);
  EXPECT_TRUE(should_replace_subscriber(*cluster_.view(), *partition(0), "mail", {.user = "bob"}));
}

TEST_F(QueueUsers, APartitionIsNewToAGroupThatSubscribedBeforeItWasAdded) {
  set_partitions(2);
  Command open;
  open.mutable_open_consumer_group()->set_group("mail");
  open.mutable_open_consumer_group()->set_node_id(1);
  apply(open);
  Command subscribe;
  CommitOffsets::Change& change = *subscribe.mutable_commit_offsets()->add_changes();
  change.set_group("mail");
  change.set_epoch(cluster_.view()->version());
  change.add_subscribed_topics(partition(0)->id.value());
  apply(subscribe);
  set_partitions(3);
  apply(subscribe);
  EXPECT_FALSE(is_added(0) || is_added(1));
  EXPECT_TRUE(is_added(2));
  Command remove;
  remove.mutable_delete_topic()->set_topic_id(partition(0)->id.value());
  apply(remove);
  EXPECT_EQ(find_consumer_group(*restored(), "mail")->weight(), 1U);
}

TEST_F(QueueUsers, WithoutASubscriptionTheOldestQueueTellsWhichPartitionsAreNew) {
  set_partitions(2);
  add_queue();
  set_partitions(3);
  EXPECT_FALSE(is_added(1));
  EXPECT_TRUE(is_added(2));
}

}  // namespace
}  // namespace walrus::metadata
