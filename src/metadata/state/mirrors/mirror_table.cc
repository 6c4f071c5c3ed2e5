#include "metadata/state/mirrors/mirror_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "metadata/state/access/access_changes.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/mirrors/copied_offsets.h"
#include "metadata/state/mirrors/promotion_table.h"
#include "metadata/state/mirrors/reversal_table.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/partitions/topic_settings.h"
#include "metadata/state/partitions/topic_table.h"

namespace walrus::metadata {
namespace {

constexpr int kStoredMirrorEntries = 2'000;

Status configure_mirror(Draft& draft, Version index, const std::string& name, const ChangeMirror::Configure& command) {
  const MirrorPtr before = find_mirror(draft, name);
  if (name.empty()) return fail(ErrorCode::kInvalidArgument, "a mirror needs a name");
  if ((before ? before->version : 0) != command.expected_version()) {
    return fail(ErrorCode::kConflict, fmt::format("mirror {} was changed meanwhile", name));
  }
  if (!before && draft.mirrors().by_name.size() >= limits::kMaxMirrors) {
    return fail(ErrorCode::kRefused, fmt::format("a cluster can have {} mirrors", limits::kMaxMirrors));
  }
  MirrorInfo& mirror = mirror_for_writing(draft, name);
  mirror.config = command.config();
  mirror.version = index;
  return {};
}

Status remove_mirror(Draft& draft, const std::string& name, const MirrorInfo& mirror) {
  if (!mirror.partitions.empty()) {
    return fail(ErrorCode::kRefused,
                fmt::format("mirror {} still has topics: promote them, or pause it and delete them", name));
  }
  // The mirror's former topics may need the DENYs that it copied, so no other mirror may remove those from now on.
  const std::shared_ptr<const std::set<Acl>> left = mirror.acls;
  const auto is_left_deny = [&](const Acl& acl) { return acl.deny && left->contains(acl); };
  draft.mirrors_for_writing().by_name.erase(name);
  for (auto& [other_name, other] : draft.mirrors_for_writing().by_name) {
    if (std::ranges::none_of(*other->acls, is_left_deny)) continue;
    std::set<Acl> rest = *other->acls;
    std::erase_if(rest, is_left_deny);
    draft.for_writing(other).acls = std::make_shared<const std::set<Acl>>(std::move(rest));
  }
  return {};
}

void take_reports(Draft& draft, MirrorInfo& mirror, const ChangeMirror::Report& command) {
  for (const MirrorProgress& progress : command.partitions()) {
    const PartitionId id(progress.partition());
    const MirrorProgressPtr before = mirror.partitions.get(id);
    if (!before || before->reversing() || progress.revision() != before->revision() + 1) continue;
    const PartitionPtr partition = draft.find_partition(id);
    if (partition->last().leader != NodeId(command.node_id())) continue;
    put_progress(mirror, progress);
    TrimTopic trim;
    trim.set_topic_id(id.value());
    trim.set_before(std::min(progress.source_start(), progress.end()));
    trim.set_exact(true);
    const bool follows = !mirror.config.keeps_deleted() && !mirror.config.paused() && !progress.stopped();
    if (follows && Offset(trim.before()) > partition->start()) (void)trim_topic(draft, trim);  // the partition exists
  }
}

/// The next revision of `before`, which the partition's leader takes over.
MirrorProgress revised_by_operator(MirrorProgress before) {
  before.set_revision(before.revision() + 1);
  before.clear_writer();
  return before;
}

void restart_stopped(const Draft& draft, MirrorInfo& mirror, const ChangeMirror::Restart& command) {
  const auto before = mirror.partitions;
  for (const auto& [id, progress] : before) {
    if (!progress->stopped() || progress->diverged() || (progress->needs_skip() && !command.skip())) continue;
    if (command.topic_id() != 0 && draft.find_partition(id)->topic->id != PartitionId(command.topic_id())) continue;
    MirrorProgress after = revised_by_operator(*progress);
    after.clear_stopped();
    after.clear_halted();
    after.clear_needs_skip();
    after.set_problem(std::string(after.reversing() ? kReversingProblem : "it has not been tried again yet"));
    after.set_may_skip(command.skip());
    put_progress(mirror, std::move(after));
  }
}

void halt_topics(const Draft& draft, MirrorInfo& mirror, const ChangeMirror::Halt& command) {
  for (const std::uint64_t id : command.topic_ids()) {
    const TopicPtr topic = draft.find_topic(PartitionId(id));
    if (!topic || !mirror.partitions.contains(topic->id)) continue;
    for (std::uint32_t i = 0; i < topic->partitions; ++i) {
      const MirrorProgressPtr before = mirror.partitions.get(draft.find_partition(*topic, i)->id);
      if (before->stopped()) continue;
      MirrorProgress after = revised_by_operator(*before);
      after.set_stopped(true);
      after.set_halted(true);
      after.set_problem(std::string(kHaltedProblem));
      put_progress(mirror, std::move(after));
    }
  }
}

void note_refresh(MirrorInfo& mirror, const ChangeMirror::NoteRefresh& command) {
  if (command.topics_ms() != 0) mirror.topics_ms = command.topics_ms();
  mirror.configs_read_after = std::max(mirror.configs_read_after, command.configs_read_after());
}

Status copy_acls(Draft& draft, MirrorInfo& mirror, const ChangeMirror::CopyAcls& command) {
  const std::shared_ptr<const std::set<Acl>> before = mirror.acls;
  const auto copied = std::make_shared<std::set<Acl>>(*before);
  std::vector<Acl> dropped;
  ChangeRights change;
  for (const Right& removed : command.remove()) {
    WALRUS_ASSIGN(Acl acl, read_acl(removed));
    if (copied->erase(acl) > 0) dropped.push_back(std::move(acl));
  }
  for (const Right& added : command.add()) {
    WALRUS_ASSIGN(Acl acl, read_acl(added));
    const bool exists = draft.access() ? draft.access()->acls.contains(acl) : all_acls(kAnonymous).contains(acl);
    if (!exists) *change.add_add() = added;
    if (!exists || is_copied_acl(draft, acl)) copied->insert(std::move(acl));
  }
  mirror.acls = copied;
  for (const Acl& acl : dropped) {
    if (!is_copied_acl(draft, acl)) write_acl(acl, *change.add_remove());
  }
  auto access = change_acls(draft.access(), change, draft.level());
  if (!access) {
    mirror.acls = before;
    return fail(access.error());
  }
  draft.set_access(*std::move(access));
  return {};
}

Status restore_mirror_head(const Draft& draft, const StoredMirror& stored, MirrorInfo& mirror) {
  mirror.config = stored.config();
  mirror.version = stored.version();
  mirror.offsets_read_after = stored.offsets_read_after();
  mirror.topics_ms = stored.topics_ms();
  mirror.configs_read_after = stored.configs_read_after();
  mirror.notices.assign(stored.notices().begin(), stored.notices().end());
  for (const Reversal& reversal : stored.reversals()) {
    const TopicPtr topic = draft.find_topic(PartitionId(reversal.topic_id()));
    if (!topic || topic->mirror != stored.name() || std::cmp_less(topic->partitions, reversal.partitions_size())) {
      return fail(ErrorCode::kCorrupt, fmt::format("snapshot: mirror {} reverses a foreign topic", stored.name()));
    }
    mirror.reversals[topic->id] = std::make_shared<const Reversal>(reversal);
  }
  std::set<Acl> acls;
  for (const Right& right : stored.acls()) {
    auto acl = read_acl(right);
    if (!acl) return fail(ErrorCode::kCorrupt, fmt::format("snapshot: an ACL of mirror {}", stored.name()));
    acls.insert(*std::move(acl));
  }
  mirror.acls = std::make_shared<const std::set<Acl>>(std::move(acls));
  return {};
}

}  // namespace

MirrorInfo& mirror_for_writing(Draft& draft, const std::string& name) {
  return draft.for_writing(draft.mirrors_for_writing().by_name[name]);
}

void put_progress(MirrorInfo& mirror, MirrorProgress progress) {
  const PartitionId id(progress.partition());
  mirror.partitions[id] = std::make_shared<const MirrorProgress>(std::move(progress));
}

void release_topic(Draft& draft, Version index, MirrorInfo& mirror, const TopicInfo& before) {
  for (std::uint32_t i = 0; i < before.partitions; ++i) mirror.partitions.erase(draft.find_partition(before, i)->id);
  std::erase_if(mirror.notices, [&](const MirrorNotice& notice) { return notice.topic() == before.name; });
  auto topic = std::make_shared<TopicInfo>(before);
  topic->mirror.clear();
  if (topic->at_creation && !topic->effective.compact_only) {
    // The source's retention becomes the topic's own, so that no later default shortens it.
    for (const auto& config : configs_of_options(topic->options)) {
      if (config.first.starts_with("retention.")) topic->configs.insert(config);
    }
  }
  inherit_keeping_options(*topic, draft.cluster_defaults());
  topic->options_version = index;  // so that configs which the mirror is just copying are refused
  replace_topic(draft, topic, topic->partitions);
}

Status change_mirror(Draft& draft, Version index, const ChangeMirror& command) {
  if (command.has_configure()) return configure_mirror(draft, index, command.name(), command.configure());
  const MirrorPtr before = find_mirror(draft, command.name());
  if (!before) return fail(ErrorCode::kNotFound, "no mirror " + command.name());
  if (command.has_remove()) return remove_mirror(draft, command.name(), *before);
  MirrorInfo& mirror = mirror_for_writing(draft, command.name());
  if (command.has_copy_offsets()) return copy_offsets(draft, index, mirror, command.copy_offsets());
  if (command.has_copy_acls()) return copy_acls(draft, mirror, command.copy_acls());
  if (command.has_reverse()) return reverse_topic(draft, index, command.name(), command.reverse());
  if (command.has_report()) take_reports(draft, mirror, command.report());
  if (command.has_restart()) restart_stopped(draft, mirror, command.restart());
  if (command.has_note_refresh()) note_refresh(mirror, command.note_refresh());
  if (command.has_halt()) halt_topics(draft, mirror, command.halt());
  if (command.has_promote()) promote_topics(draft, index, mirror, command.promote());
  if (command.has_set_notices()) {
    mirror.notices.assign(command.set_notices().notices().begin(), command.set_notices().notices().end());
  }
  return {};
}

Status check_mirrored(const Draft& draft, const TopicInfo& topic, const SetPartitions& command) {
  if (topic.mirror != command.mirrored().mirror()) return fail(wrong_writer(topic));
  if (topic.mirror.empty()) return {};
  const MirrorPtr mirror = find_mirror(draft, topic.mirror);
  const auto& starts = command.mirrored().starts();
  if (!mirror || mirror->config.paused() || mirror->promoted.contains(topic.name) ||
      std::cmp_not_equal(starts.size(), command.count() - topic.partitions)) {
    return fail(ErrorCode::kConflict, "the mirror or the topic has changed");
  }
  if (std::ranges::all_of(starts, [](std::uint64_t start) { return start <= INT64_MAX / 2; })) return {};
  return fail(ErrorCode::kInvalidArgument, "a start offset is too high");
}

void add_mirrored(Draft& draft, const PartitionInfo& partition, const MirroredPartitions& mirrored, int position) {
  MirrorProgress progress;
  progress.set_partition(partition.id.value());
  progress.set_source_topic_id(mirrored.source_topic_id());
  progress.set_end(partition.start().value());
  progress.set_source_end(position < mirrored.ends_size() ? mirrored.ends(position) : partition.start().value());
  if (mirrored.starts_are_chosen()) progress.set_chosen_start(partition.start().value());
  progress.set_reported_ms(mirrored.time_ms());
  progress.set_complete_ms(mirrored.time_ms());
  put_progress(mirror_for_writing(draft, mirrored.mirror()), std::move(progress));
  if (partition.start() != Offset(0)) advance_shared_cursor(draft, partition, partition.start());
}

void forget_mirrored(Draft& draft, const PartitionInfo& partition) {
  if (partition.topic->mirror.empty()) return;
  MirrorInfo& mirror = mirror_for_writing(draft, partition.topic->mirror);
  mirror.partitions.erase(partition.id);
  end_reversal(draft, draft.version(), mirror, partition.id);
}

raft::SnapshotSteps write_mirrors(const Draft& draft) {
  const auto& mirrors = draft.mirrors().by_name;
  return [&mirrors, next = mirrors.begin(), from = PartitionId()](std::string& out) mutable {
    if (next == mirrors.end()) return true;
    const MirrorInfo& mirror = *next->second;
    Snapshot part;
    StoredMirror& stored = *part.add_mirrors();
    stored.set_name(next->first);
    if (from == PartitionId()) {
      *stored.mutable_config() = mirror.config;
      stored.set_version(mirror.version);
      stored.set_offsets_read_after(mirror.offsets_read_after);
      stored.set_topics_ms(mirror.topics_ms);
      stored.set_configs_read_after(mirror.configs_read_after);
      stored.mutable_notices()->Add(mirror.notices.begin(), mirror.notices.end());
      for (const auto& [topic, nothing] : mirror.promoted) stored.add_promoted(topic);
      for (const auto& [topic, reversal] : mirror.reversals) *stored.add_reversals() = *reversal;
      for (const Acl& acl : *mirror.acls) write_acl(acl, *stored.add_acls());
    }
    auto entry = mirror.partitions.lower_bound(from);
    for (; entry != mirror.partitions.end() && stored.partitions_size() < kStoredMirrorEntries; ++entry) {
      *stored.add_partitions() = *entry->second;
    }
    from = entry == mirror.partitions.end() ? PartitionId() : entry->first;
    if (from == PartitionId()) ++next;
    part.AppendToString(&out);
    return next == mirrors.end();
  };
}

Status restore_mirrors(Draft& draft, const Snapshot& from) {
  WALRUS_TRY(restore_promotions(draft, from));
  for (const StoredMirror& stored : from.mirrors()) {
    if (stored.name().empty()) return fail(ErrorCode::kCorrupt, "snapshot: a mirror has no name");
    MirrorInfo& mirror = mirror_for_writing(draft, stored.name());
    if (stored.has_config()) WALRUS_TRY(restore_mirror_head(draft, stored, mirror));
    for (const std::string& topic : stored.promoted()) mirror.promoted[topic];
    for (const MirrorProgress& progress : stored.partitions()) {
      const PartitionPtr partition = draft.find_partition(PartitionId(progress.partition()));
      if (!partition || partition->topic->mirror != stored.name()) {
        return fail(ErrorCode::kCorrupt, fmt::format("snapshot: mirror {} lists a foreign partition", stored.name()));
      }
      put_progress(mirror, progress);
    }
  }
  return {};
}

std::string broken_mirror(const Draft& draft, const PartitionInfo& partition) {
  if (partition.topic->mirror.empty() || find_progress(draft, partition)) return {};
  return fmt::format("mirror {} does not list {}", partition.topic->mirror, partition.name);
}

}  // namespace walrus::metadata
