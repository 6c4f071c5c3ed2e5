// Commands about groups and transactional ids, for tests of the budget and of expiry.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "metadata/state/change_results.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/transactions/transactions.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::testing_fakes {

class ClusterWithGroups : public FakeMetadata {
 public:
  explicit ClusterWithGroups(std::uint32_t level = metadata::kKnownLevel) {
    add_node(NodeId(1));
    raise_level(level);
  }

  void set_budget(std::uint64_t bytes) {
    metadata::Command command;
    command.mutable_set_listener()->set_node_id(1);
    command.mutable_set_listener()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
    command.mutable_set_listener()->set_metadata_bytes(bytes);
    apply(command);
  }
  Status create_topic(const std::string& name, std::uint32_t partitions) {
    metadata::Command command;
    command.mutable_set_partitions()->set_name(name);
    command.mutable_set_partitions()->set_count(partitions);
    return apply(command).status;
  }
  void delete_topic(const std::string& name) {
    metadata::Command command;
    const metadata::TopicPtr topic = view()->find_topic(name);
    command.mutable_delete_topic()->set_topic_id(topic ? topic->id.value() : 0);
    apply(command);
  }
  Status roll(const std::string& name) {
    const metadata::PartitionPtr partition = view()->find_partition(name);
    metadata::Command command;
    metadata::SealAndOpen& seal = *command.mutable_seal_and_open();
    seal.set_topic_id(partition->id.value());
    seal.set_segment_id(partition->last().id.value());
    seal.set_epoch(partition->last().epoch.value());
    seal.set_end(partition->last().base.value() + 1);
    seal.add_holders(1);
    return apply(command).status;
  }

  /// Creates the group if it is missing. `fill` completes the change.
  Status change_group(const std::string& group, const auto& fill) {
    if (!metadata::find_consumer_group(*view(), group)) {
      metadata::Command open;
      open.mutable_open_consumer_group()->set_group(group);
      open.mutable_open_consumer_group()->set_node_id(1);
      WALRUS_TRY(apply(open).status);
    }
    const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(*view(), group);
    metadata::Command command;
    metadata::CommitOffsets::Change& change = *command.mutable_commit_offsets()->add_changes();
    change.set_group(group);
    change.set_epoch(known->epoch.value());
    change.set_revision(known->revision + 1);
    fill(change);
    return apply(command).status;
  }
  /// With a transactional id the offset is pending.
  Status commit(const std::string& group, const std::string& partition, const std::string& transactional_id = {},
                bool forget = false) {
    return change_group(group, [&](metadata::CommitOffsets::Change& change) {
      const metadata::PartitionPtr found = view()->find_partition(partition);
      metadata::CommitOffsets::Position& position = *change.add_positions();
      position.set_log(found ? found->id.value() : 0);
      position.set_forget(forget);
      if (transactional_id.empty()) return;
      *change.mutable_transaction() = producer_of(transactional_id);
      change.set_adds_group(true);
    });
  }
  Status set_members(const std::string& group, metadata::GroupType type, std::uint32_t members) {
    return change_group(group, [&](metadata::CommitOffsets::Change& change) {
      change.set_generation(1);
      change.set_members(members);
      change.set_group_type(std::to_underlying(type));
    });
  }
  Status delete_group(const std::string& group) {
    return change_group(group, [](metadata::CommitOffsets::Change& change) { change.set_forget(true); });
  }
  Status write_queue(const std::string& group, const std::string& partition, bool of_share_group, bool forget = false) {
    const metadata::PartitionPtr found = view()->find_partition(partition);
    if (!found) return fail(ErrorCode::kTopicNotFound);
    metadata::Command command;
    metadata::CommitCursors::Position& position = *command.mutable_commit_cursors()->add_positions();
    position.set_topic_id(found->id.value());
    position.set_epoch(found->last().epoch.value());
    position.set_group(group);
    position.set_revision(view()->version());
    position.set_forget(forget);
    auto& settings = *position.mutable_queue()->mutable_settings();
    settings.set_lease_ms(1'000);
    settings.set_in_flight(1);
    settings.set_of_share_group(of_share_group);
    return apply(command).status;
  }
  Status configure(const std::string& group, const metadata::GroupConfigs& configs) {
    metadata::Command command;
    command.mutable_set_group_configs()->set_group(group);
    *command.mutable_set_group_configs()->mutable_configs() = metadata::to_config_list(configs);
    *command.mutable_set_group_configs()->mutable_expected() =
        metadata::to_config_list(metadata::group_configs(*view(), group));
    return apply(command).status;
  }

  Status change_transaction(const std::string& id, const auto& fill) {
    metadata::Command command;
    metadata::ChangeTransactions::Change& change = *command.mutable_change_transactions()->add_changes();
    *change.mutable_producer() = producer_of(id);
    fill(change);
    apply(command);
    return metadata::status_of(state().results().results(0));
  }
  Status init(const std::string& id) {
    return change_transaction(id, [](auto& change) { change.mutable_init()->set_timeout_ms(60'000); });
  }
  Status end(const std::string& id, bool commit) {
    return change_transaction(id, [&](auto& change) { change.mutable_end()->set_commit(commit); });
  }

 private:
  metadata::TransactionalProducer producer_of(const std::string& id) {
    const auto known = view()->transactions().ids.find(id);
    return metadata::producer_message(id, known ? known->producer : metadata::ProducerEpoch());
  }
};

}  // namespace walrus::testing_fakes
