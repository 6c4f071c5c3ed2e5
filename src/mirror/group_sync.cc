#include "mirror/group_sync.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "admin/name_pattern.h"
#include "kafka/messages/groups.h"
#include "kafka/messages/offsets.h"
#include "kafka/partitions.h"
#include "metadata/await_proposal.h"
#include "metadata/state/mirrors/mirror_table.h"

namespace walrus::mirror {
namespace {

using kafka::KafkaError;
using ListedGroup = kafka::ListGroupsResponse::Group;

constexpr Api kOffsetFetch{9, "OffsetFetch", 5, 8, 6};
constexpr Api kFindCoordinator{10, "FindCoordinator", 1, 3, 3};
constexpr Api kListGroups{16, "ListGroups", 1, 4, 3};
constexpr std::size_t kGroupsPerRequest = 20;

class GroupSync {
 public:
  GroupSync(Context& context, std::string mirror, Source& source, std::set<PartitionId> promoted,
            admin::NamePattern pattern)
      : context_(context),
        mirror_(std::move(mirror)),
        source_(source),
        promoted_(std::move(promoted)),
        pattern_(std::move(pattern)),
        read_after_(context.metadata.view()->version()) {}

  io::Flow<Notices> run() {
    for (const PartitionId topic : promoted_) {
      for (std::string& name : metadata::groups_in_topic(*context_.metadata.view(), topic)) {
        if (pattern_.matches(name)) unlisted_.insert(std::move(name));
      }
    }
    for (const auto& [id, address] : source_.brokers()) note(co_await copy_from(source_.connection_to(address)));
    // A group whose coordinator has just changed is in no broker's list.
    for (const std::string& name : unlisted_) note(co_await copy_unlisted(name));
    if (!pending_.groups().empty() || !promoted_.empty()) note(co_await propose());
    co_return std::move(notices_);
  }

 private:
  void note(const Status& status) {
    if (!status) notices_.add_problem("offsets of groups are not copied: " + reason_of(status.error()));
  }

  io::Flow<Status> copy_from(SourceConnection& broker) {
    WALRUS_CO_ASSIGN(auto listed,
                     co_await broker.call<kafka::ListGroupsResponse>(kListGroups, kafka::ListGroupsRequest()));
    if (listed.error != KafkaError::kNone) {
      co_return fail(ErrorCode::kUnavailable, broker.address() + " answers " + name_of(listed.error));
    }
    std::erase_if(listed.groups, [&](const ListedGroup& group) {
      if (group.name.empty() || !pattern_.matches(group.name)) return true;
      unlisted_.erase(group.name);
      const bool is_share = group.protocol_type == "share";
      if (!is_share && group.name.size() <= metadata::kMaxConsumerGroupBytes) return false;
      notices_.add_warning(fmt::format("group {} is not copied: {}", group.name.substr(0, limits::kMaxTopicNameBytes),
                                       is_share ? "it is a share group" : "its name is too long"));
      return true;
    });
    std::ranges::sort(listed.groups, {}, &ListedGroup::name);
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
      notices_.add_warning(fmt::format("group {} is not copied: the mirror's user may not describe it", name));
      co_return Status();
    }
    const auto broker = source_.brokers().find(found.only.node);
    if (found.only.error != KafkaError::kNone || broker == source_.brokers().end()) {
      co_return fail(ErrorCode::kUnavailable, fmt::format("group {} has no coordinator at the source", name));
    }
    const ListedGroup group{.name = name};
    co_return co_await copy_groups(source_.connection_to(broker->second), {&group, 1});
  }

  io::Flow<Status> copy_groups(SourceConnection& broker, std::span<const ListedGroup> groups) {
    kafka::OffsetFetchRequest request{.only = {.name = groups.front().name}, .stable = !promoted_.empty()};
    for (const ListedGroup& group : groups) request.groups.push_back({.name = group.name});
    WALRUS_CO_ASSIGN(auto response, co_await broker.call<kafka::OffsetFetchResponse>(kOffsetFetch, request));
    if (response.groups.empty()) response.groups.emplace_back(std::move(response.only)).name = groups.front().name;
    for (const ListedGroup& group : groups) {
      const auto found = std::ranges::find(response.groups, group.name, &kafka::OffsetFetchResponse::Group::name);
      const KafkaError error = found == response.groups.end() ? KafkaError::kUnknownServerError : found->error;
      if (error == KafkaError::kNone) {
        WALRUS_CO_TRY(co_await copy_group(group, *found));
      } else if (error != KafkaError::kGroupIdNotFound) {
        notices_.add_problem(fmt::format("group {}: the source answers {}", group.name, name_of(error)));
      }
    }
    co_return Status();
  }

  io::Flow<Status> copy_group(const ListedGroup& group, const kafka::OffsetFetchResponse::Group& offsets) {
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::ConsumerGroupPtr here = metadata::find_consumer_group(*view, group.name);
    KafkaError error = KafkaError::kNone;
    bool reads = false;
    bool is_own = false;
    for (const auto& topic : offsets.topics) {
      for (const auto& one : topic.partitions) {
        const metadata::PartitionPtr partition = kafka::find_partition(*view, topic.name, one.partition);
        if (!partition || partition->topic->mirror != mirror_) continue;
        if (!promoted_.empty() && !promoted_.contains(partition->topic->id)) continue;
        const bool is_long = one.metadata.size() > metadata::kMaxPositionMetadataBytes;
        if (one.error != KafkaError::kNone || is_long) {
          error = is_long ? KafkaError::kOffsetMetadataTooLarge : one.error;
        }
        const metadata::MirrorProgressPtr progress = metadata::find_progress(*view, *partition);
        // With a problem, the source's offsets may be those of other records.
        if (one.error != KafkaError::kNone || is_long || one.offset < 0 || !progress->problem().empty()) continue;
        const auto offset =
            metadata::copied_offset(here.get(), *progress, Offset(static_cast<std::uint64_t>(one.offset)));
        const metadata::ConsumerPosition* const known = here ? here->positions.find(partition->id) : nullptr;
        reads = true;
        is_own = is_own || !offset;
        if (!offset ||
            (promoted_.empty() && known != nullptr && known->offset == offset && known->metadata == one.metadata)) {
          continue;
        }
        add_position(group, partition->id, one);
        if (pending_bytes_ > limits::kMaxCommandBytes / 4) WALRUS_CO_TRY(co_await propose());
      }
    }
    if (error != KafkaError::kNone) notices_.add_problem(fmt::format("group {}: {}", group.name, name_of(error)));
    if (is_own) {
      notices_.add_warning(
          fmt::format("group {} has committed offsets here, which stay in place of the source's", group.name));
    }
    if (reads && !promoted_.empty() && !group.state.empty() && group.state != "Empty" && group.state != "Dead") {
      notices_.add_warning(fmt::format(
          "group {} still has members at the source: what they read from now on is read again here", group.name));
    }
    co_return Status();
  }

  void add_position(const ListedGroup& group, PartitionId partition,
                    const kafka::OffsetFetchResponse::Partition& from) {
    if (pending_.groups().empty() || pending_.groups().rbegin()->name() != group.name) {
      auto& added = *pending_.add_groups();
      added.set_name(group.name);
      added.set_has_consumers(!group.protocol_type.empty());
      pending_bytes_ += added.ByteSizeLong();
    }
    auto& position = *pending_.mutable_groups()->rbegin()->add_positions();
    position.set_partition(partition.value());
    position.set_offset(static_cast<std::uint64_t>(from.offset));
    position.set_metadata(from.metadata);
    pending_bytes_ += position.ByteSizeLong();
  }

  io::Flow<Status> propose() {
    pending_.set_time_ms(context_.loop.wall_ms());
    pending_.set_read_after(read_after_);
    pending_.set_for_promotion(!promoted_.empty());
    pending_bytes_ = 0;
    metadata::Command command = command_for(mirror_);
    command.mutable_change_mirror()->mutable_copy_offsets()->Swap(&pending_);
    WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(command)));
    co_return Status();
  }

  Context& context_;
  const std::string mirror_;
  Source& source_;
  const std::set<PartitionId> promoted_;
  const admin::NamePattern pattern_;
  const metadata::Version read_after_;
  std::set<std::string> unlisted_;
  metadata::ChangeMirror::CopyOffsets pending_;
  std::size_t pending_bytes_ = 0;
  Notices notices_;
};

}  // namespace

io::Flow<Notices> sync_groups(Context& context, std::string mirror, Source& source, std::set<PartitionId> promoted) {
  const auto pattern = admin::NamePattern::compile(source.config().groups());
  if (!pattern || source.config().groups().empty()) co_return Notices();
  GroupSync sync(context, std::move(mirror), source, std::move(promoted), *pattern);
  co_return co_await sync.run();
}

}  // namespace walrus::mirror
