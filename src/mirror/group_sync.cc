#include "mirror/group_sync.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "admin/name_pattern.h"
#include "kafka_protocol/groups.h"
#include "kafka_protocol/offsets.h"
#include "kafka_protocol/security.h"
#include "kafka_protocol/topic_names.h"
#include "metadata/await_proposal.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/consumer_groups/group_names.h"
#include "metadata/state/consumer_groups/inactivity.h"
#include "metadata/state/mirrors/copied_offsets.h"
#include "mirror/commits_past_cut.h"
#include "mirror/share_groups.h"
#include "protocol/name_word.h"

namespace walrus::mirror {
namespace {

using kafka::KafkaError;
using ListedGroup = kafka::ListGroupsResponse::Group;

constexpr std::size_t kGroupsPerRequest = 20;

bool is_share_group(const ListedGroup& group) { return group.protocol_type == "share"; }

class GroupSync {
 public:
  GroupSync(Context& context, std::string mirror, Source& source, const std::vector<metadata::TopicPtr>& topics,
            SyncPurpose purpose, admin::NamePattern pattern)
      : context_(context),
        mirror_(std::move(mirror)),
        source_(source),
        for_promotion_(purpose == SyncPurpose::kPromotion),
        pattern_(std::move(pattern)),
        read_after_(context.metadata.view()->version()) {
    const metadata::ViewPtr view = context.metadata.view();
    std::vector<metadata::TopicPtr> existing;
    for (const metadata::TopicPtr& topic : topics) {
      if (topics_.insert(topic->id).second && view->find_topic(topic->id)) existing.push_back(topic);
    }
    unlisted_ = metadata::copied_groups(*view, existing);
    const metadata::Inactivity inactivity{purpose == SyncPurpose::kRefresh ? context.metadata.inactive_up_to() : 0};
    std::erase_if(unlisted_, [&](const std::string& name) {
      const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*view, name);
      return !pattern_.matches(name) ||
             (group && group->type != metadata::GroupType::kShare && inactivity.covers(*group));
    });
  }

  io::Flow<SyncedGroups> run() {
    for (const auto& [id, address] : source_.brokers()) note(co_await copy_from(source_.connection_to(address)));
    // A group whose coordinator has just changed is in no broker's list, and neither is one that was deleted.
    for (const std::string& name : unlisted_) {
      if (!result_.notices.has_failure()) note(co_await copy_unlisted(name));
    }
    if (!pending_.groups().empty() || for_promotion_) note(co_await propose());
    co_return std::move(result_);
  }

 private:
  /// What was found while the offsets of one group were copied.
  struct Findings {
    KafkaError error = KafkaError::kNone;
    std::set<PartitionId> at_source = {};  // partitions with an offset there, or an error
    bool reads = false;
    bool has_own_offsets = false;
    bool is_past_the_end = false;
    bool is_before_the_start = false;

    void note_range(const metadata::MirrorProgress& progress, Offset offset) {
      is_past_the_end |= offset.value() > progress.end();
      is_before_the_start |= std::max(offset.value(), progress.source_start()) < progress.chosen_start();
    }
  };

  void note(const Status& status) {
    if (!status) result_.notices.add_failure("offsets of groups are not copied: " + reason_of(status.error()));
  }
  void warn(const std::string& group, std::string_view what) {
    const std::string shown = group.empty() ? "\"\"" : group.substr(0, limits::kMaxTopicNameBytes);
    result_.notices.add_warning(fmt::format("group {} {}", shown, what));
  }

  bool is_copied(const ListedGroup& group) {
    if (!pattern_.matches(group.name)) {
      ++result_.unselected;
      return false;
    }
    unlisted_.erase(group.name);
    if (is_share_group(group) && !context_.has_promotion_level()) {
      warn(group.name,
           fmt::format("is not copied: share groups need metadata level {}", level_of(metadata::Feature::kPromotions)));
    } else if (is_share_group(group) && !protocol::can_be_named(group.name)) {
      warn(group.name, "is not copied: no share group can have that name here");
    } else if (group.name.empty() && !context_.metadata.view()->has(metadata::Feature::kUnnamedGroup)) {
      warn(group.name, "is not copied: its name is empty");
    } else if (group.name.size() > metadata::kMaxConsumerGroupBytes) {
      warn(group.name, "is not copied: its name is too long");
    } else {
      return true;
    }
    return false;
  }

  io::Flow<Status> copy_from(SourceConnection& broker) {
    WALRUS_CO_ASSIGN(auto listed,
                     co_await broker.call<kafka::ListGroupsResponse>(kListGroups, kafka::ListGroupsRequest()));
    if (listed.error != KafkaError::kNone) {
      co_return fail(ErrorCode::kUnavailable, broker.address() + " answers " + name_of(listed.error));
    }
    std::ranges::sort(listed.groups, {}, &ListedGroup::name);
    std::erase_if(listed.groups, [&](const ListedGroup& group) { return !is_copied(group); });
    for (const ListedGroup& group : listed.groups) {
      if (is_share_group(group)) WALRUS_CO_TRY(co_await copy_share_group(broker, group));
    }
    std::erase_if(listed.groups, is_share_group);
    WALRUS_CO_ASSIGN(const std::int16_t version, co_await broker.agree_on(kOffsetFetch));
    const std::size_t at_once = version >= kafka::OffsetFetchRequest::kManySince ? kGroupsPerRequest : 1;
    for (std::span<const ListedGroup> rest(listed.groups); !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), at_once));
      rest = rest.subspan(some.size());
      WALRUS_CO_TRY(co_await copy_groups(broker, some));
    }
    co_return Status();
  }

  io::Flow<Status> copy_unlisted(const std::string& name) {
    const kafka::FindCoordinatorRequest request{.name = name};
    WALRUS_CO_ASSIGN(const auto found,
                     co_await source_.any_broker().call<kafka::FindCoordinatorResponse>(kFindCoordinator, request));
    if (found.only.error == KafkaError::kGroupAuthorizationFailed) {
      warn(name, "is not copied: the mirror's user may not describe it");
      co_return Status();
    }
    const auto broker = source_.brokers().find(found.only.node);
    if (found.only.error != KafkaError::kNone || broker == source_.brokers().end()) {
      co_return fail(ErrorCode::kUnavailable, fmt::format("group {} has no coordinator at the source", name));
    }
    SourceConnection& coordinator = source_.connection_to(broker->second);
    const metadata::ConsumerGroupPtr here = metadata::find_consumer_group(*context_.metadata.view(), name);
    const ListedGroup group{.name = name,
                            .protocol_type = here && here->type == metadata::GroupType::kShare ? "share" : ""};
    if (is_share_group(group)) co_return co_await copy_share_group(coordinator, group);
    co_return co_await copy_groups(coordinator, {&group, 1});
  }

  io::Flow<Status> copy_share_group(SourceConnection& broker, const ListedGroup& group) {
    const metadata::ViewPtr view = context_.metadata.view();
    const auto told = co_await read_share_group(broker, *view, group.name);
    if (!told && told.error().code == ErrorCode::kUnsupported) {
      warn(group.name, "is not copied: the source is too old to tell the offsets of share groups");
      co_return Status();
    }
    WALRUS_CO_TRY(told);
    for (const std::string& warning : told->warnings) warn(group.name, warning);
    Findings found{.error = told->error};
    for (const auto& [partition, offset] : told->offsets) {
      if (const auto progress = progress_of(*view, partition)) {
        copy_share_offset(*view, group, *progress, offset, found);
      }
      if (pending_bytes_ > limits::kMaxCommandBytes / 4) WALRUS_CO_TRY(co_await propose());
    }
    for (const metadata::PartitionPtr& partition : metadata::share_partitions(*view, group.name)) {
      if (!progress_of(*view, partition) || found.at_source.contains(partition->id)) continue;
      if (!metadata::find_queue(*view, *partition, group.name)->mirrored) {
        found.has_own_offsets = true;
      } else if (found.error == KafkaError::kNone) {
        warn(group.name, "has offsets here that the source has deleted. They stay until you delete them");
      }
    }
    report(group, found);
    co_return Status();
  }

  void copy_share_offset(const metadata::View& view, const ListedGroup& group, const metadata::MirrorProgress& progress,
                         const SharePartition& from, Findings& found) {
    if (from.error != KafkaError::kNone) found.error = from.error;
    if (from.error != KafkaError::kNone || from.offset < 0) return;
    const metadata::PartitionPtr partition = view.find_partition(PartitionId(progress.partition()));
    const auto offset = metadata::copied_share_offset(view, group.name, progress, offset_of(from.offset));
    found.at_source.insert(partition->id);
    found.reads = true;
    found.has_own_offsets |= !offset;
    if (!offset) return;
    found.note_range(progress, offset_of(from.offset));
    const metadata::GroupInfo* const known = metadata::find_queue(view, *partition, group.name);
    if (!for_promotion_ && known != nullptr && known->offset == offset) return;
    metadata::ChangeMirror::CopyOffsets::Position position;
    position.set_partition(partition->id.value());
    position.set_offset(offset_of(from.offset).value());
    add_position(group, std::move(position));
  }

  io::Flow<Status> copy_groups(SourceConnection& broker, std::span<const ListedGroup> groups) {
    kafka::OffsetFetchRequest request{.only = {.name = groups.front().name}, .stable = for_promotion_};
    for (const ListedGroup& group : groups) request.groups.push_back({.name = group.name});
    WALRUS_CO_ASSIGN(auto response, co_await broker.call<kafka::OffsetFetchResponse>(kOffsetFetch, request));
    if (response.groups.empty()) response.groups.emplace_back(std::move(response.only)).name = groups.front().name;
    for (const ListedGroup& group : groups) {
      const auto found = std::ranges::find(response.groups, group.name, &kafka::OffsetFetchResponse::Group::name);
      const KafkaError error = found == response.groups.end() ? KafkaError::kUnknownServerError : found->error;
      if (error == KafkaError::kNone || error == KafkaError::kGroupIdNotFound) {
        WALRUS_CO_TRY(co_await copy_group(group, *found));
      } else {
        result_.notices.add_problem(fmt::format("group {}: the source answers {}", group.name, name_of(error)));
      }
    }
    co_return Status();
  }

  /// Null unless the partition's offsets are to be copied. If the partition has a problem, the source's offsets may
  /// refer to other records.
  metadata::MirrorProgressPtr progress_of(const metadata::View& view, const metadata::PartitionPtr& partition) const {
    if (!partition || !topics_.contains(partition->topic->id)) return nullptr;
    metadata::MirrorProgressPtr progress = metadata::find_progress(view, *partition);
    return progress && !progress->reversing() && (progress->problem().empty() || progress->halted()) ? progress
                                                                                                     : nullptr;
  }

  io::Flow<Status> copy_group(const ListedGroup& group, const kafka::OffsetFetchResponse::Group& offsets) {
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::ConsumerGroupPtr here = metadata::find_consumer_group(*view, group.name);
    Findings found;
    for (const auto& topic : offsets.topics) {
      for (const auto& one : topic.partitions) {
        const auto progress = progress_of(*view, kafka::find_partition(*view, topic.name, one.partition));
        if (progress) copy_offset(group, here.get(), *progress, one, found);
        if (pending_bytes_ > limits::kMaxCommandBytes / 4) WALRUS_CO_TRY(co_await propose());
      }
    }
    if (here) WALRUS_CO_TRY(co_await follow_deletions(*view, group, *here, found));
    report(group, found);
    co_return Status();
  }

  void report(const ListedGroup& group, const Findings& found) {
    if (found.reads) ++result_.copied;
    if (found.error != KafkaError::kNone) {
      result_.notices.add_problem(fmt::format("group {}: {}", group.name, name_of(found.error)));
    }
    if (found.has_own_offsets) {
      warn(group.name, is_share_group(group) ? "was used here, so it keeps its own start offsets and may skip records. "
                                               "Delete it here to have it copied"
                                             : "has committed offsets here, which stay in place of the source's");
    }
    if (found.is_before_the_start) {
      warn(group.name, "has not yet read records at the source that are older than the copy's start");
    }
    if (!for_promotion_) return;
    if (found.is_past_the_end) warn(group.name, "has an offset past the end of a partition, and goes on at that end");
    if (found.reads && !group.state.empty() && group.state != "Empty" && group.state != "Dead") {
      warn(group.name, "still has members at the source: what they read from now on is read again here");
    }
  }

  void copy_offset(const ListedGroup& group, const metadata::ConsumerGroup* here,
                   const metadata::MirrorProgress& progress, const kafka::OffsetFetchResponse::Partition& from,
                   Findings& found) {
    if (from.error == KafkaError::kNone && from.offset < 0) return;
    const PartitionId partition(progress.partition());
    found.at_source.insert(partition);
    const bool is_long = from.metadata.size() > metadata::kMaxPositionMetadataBytes;
    if (from.error != KafkaError::kNone || is_long) {
      found.error = is_long ? KafkaError::kOffsetMetadataTooLarge : from.error;
      return;
    }
    const auto offset = metadata::copied_offset(here, progress, offset_of(from.offset));
    found.reads = true;
    found.has_own_offsets |= !offset;
    if (!offset) return;
    found.note_range(progress, offset_of(from.offset));
    const metadata::ConsumerPosition* const known = here != nullptr ? here->positions.find(partition) : nullptr;
    const bool is_same = known != nullptr && known->offset == offset && known->metadata == from.metadata;
    if (!for_promotion_ && is_same && !metadata::is_from_before_reversal(*context_.metadata.view(), *known)) return;
    metadata::ChangeMirror::CopyOffsets::Position position;
    position.set_partition(partition.value());
    position.set_offset(offset_of(from.offset).value());
    position.set_metadata(from.metadata);
    add_position(group, std::move(position));
  }

  io::Flow<Status> follow_deletions(const metadata::View& view, const ListedGroup& group,
                                    const metadata::ConsumerGroup& here, const Findings& found) {
    std::vector<PartitionId> deleted;
    here.positions.each([&](const metadata::ConsumerPosition& position) {
      if (!position.mirrored || found.at_source.contains(position.partition)) return;
      if (metadata::is_from_before_reversal(view, position)) return;
      if (progress_of(view, view.find_partition(position.partition))) deleted.push_back(position.partition);
    });
    if (deleted.empty()) co_return Status();
    if (!for_promotion_ || !context_.has_promotion_level()) {
      warn(group.name,
           "has offsets here that the source has deleted. Only a promotion without --force deletes "
           "them. To keep them, commit them here");
      co_return Status();
    }
    warn(group.name,
         "has lost offsets at the source, so they are deleted here. Its "
         "auto.offset.reset decides where it starts");
    for (const PartitionId partition : deleted) {
      metadata::ChangeMirror::CopyOffsets::Position position;
      position.set_partition(partition.value());
      position.set_deleted(true);
      add_position(group, std::move(position));
      if (pending_bytes_ > limits::kMaxCommandBytes / 4) WALRUS_CO_TRY(co_await propose());
    }
    co_return Status();
  }

  void add_position(const ListedGroup& group, metadata::ChangeMirror::CopyOffsets::Position position) {
    if (pending_.groups().empty() || pending_.groups().rbegin()->name() != group.name) {
      auto& added = *pending_.add_groups();
      added.set_name(group.name);
      added.set_has_consumers(!group.protocol_type.empty());
      added.set_is_share_group(is_share_group(group));
      pending_bytes_ += added.ByteSizeLong();
    }
    pending_bytes_ += position.ByteSizeLong();
    *pending_.mutable_groups()->rbegin()->add_positions() = std::move(position);
  }

  io::Flow<Status> propose() {
    pending_.set_time_ms(context_.loop.wall_ms());
    pending_.set_read_after(read_after_);
    pending_.set_for_promotion(for_promotion_);
    pending_bytes_ = 0;
    metadata::Command command = command_for(mirror_);
    command.mutable_change_mirror()->mutable_copy_offsets()->Swap(&pending_);
    WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(command)));
    co_return Status();
  }

  Context& context_;
  const std::string mirror_;
  Source& source_;
  const bool for_promotion_;
  const admin::NamePattern pattern_;
  const metadata::Version read_after_;
  std::set<PartitionId> topics_;
  std::set<std::string> unlisted_;
  metadata::ChangeMirror::CopyOffsets pending_;
  std::size_t pending_bytes_ = 0;
  SyncedGroups result_;
};

}  // namespace

io::Flow<SyncedGroups> sync_groups(Context& context, std::string mirror, Source& source,
                                   std::vector<metadata::TopicPtr> topics, SyncPurpose purpose) {
  const auto pattern = admin::NamePattern::compile(source.config().groups());
  SyncedGroups synced;
  if (pattern && !source.config().groups().empty()) {
    GroupSync sync(context, std::move(mirror), source, topics, purpose, *pattern);
    synced = co_await sync.run();
  }
  synced.notices.add_all(find_commits_past_cut(*context.metadata.view(), topics));
  co_return synced;
}

/// A source lists all groups to a user who may describe the cluster, and DescribeAcls needs the same ACL.
io::Flow<> check_hidden_groups(Source& source, Notices& notices) {
  if (source.config().groups().empty()) co_return;
  constexpr std::int8_t kClusterResource = 4;
  const kafka::DescribeAclsRequest request{.filter = {.resource = kClusterResource, .name = "kafka-cluster"}};
  const auto response = co_await source.any_broker().call<kafka::DescribeAclsResponse>(kDescribeAcls, request);
  if (!response) {
    notices.add_warning("it is not known whether the source shows all groups: " + reason_of(response.error()));
  } else if (response->error == KafkaError::kClusterAuthorizationFailed) {
    notices.add_warning(
        "the source hides the groups that the mirror's user may not describe, and their offsets are not copied. Give "
        "that user Describe on the cluster, so that they are named");
  }
}

}  // namespace walrus::mirror
