// The mirrors of a cluster, and how far each of their partitions has come (docs/internals/adr/0049). Pure; immutable
// parts of a view (view.h).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/access/access.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The problem that a halted partition reports.
inline constexpr std::string_view kHaltedProblem =
    "its promotion has not finished: promote it again, or resume the mirror";
/// The problem that a reversing partition reports, unless a step of the reversal has failed.
inline constexpr std::string_view kReversingProblem = "its reversal has not finished";

using ReversalPtr = std::shared_ptr<const Reversal>;
using MirrorProgressPtr = std::shared_ptr<const MirrorProgress>;

struct MirrorInfo {
  MirrorConfig config;
  Version version = 0;             ///< Raft index of the command that set the config
  Version offsets_read_after = 0;  ///< see ChangeMirror.CopyOffsets
  std::int64_t topics_ms = 0;      ///< all topics and partitions that the source had at that time are here; 0: never
  Version configs_read_after = 0;  ///< the source's configs were last read after this version
  std::vector<MirrorNotice> notices;
  SharedSet<std::string> promoted;                       ///< the names of the topics that were promoted
  SharedMap<PartitionId, MirrorProgressPtr> partitions;  ///< all partitions of the topics that name this mirror
  SharedMap<PartitionId, ReversalPtr> reversals;         ///< the unfinished reversals, by topic
  std::shared_ptr<const std::set<Acl>> acls = std::make_shared<const std::set<Acl>>();  ///< copied by this mirror

  /// How often a partition whose copy advances reports its progress. All partitions together make at most a thousand
  /// reports a second.
  std::chrono::milliseconds report_interval() const {
    return std::chrono::milliseconds(std::max<std::size_t>(1'000, partitions.size()));
  }
  /// How often a partition whose copy does not advance reports its progress.
  std::chrono::milliseconds idle_report_interval() const {
    return std::max(report_interval(), std::min(5 * report_interval(), std::chrono::milliseconds(60'000)));
  }
};
using MirrorPtr = std::shared_ptr<const MirrorInfo>;

using PromotionPtr = std::shared_ptr<const PromotionRecord>;

struct Mirrors {
  std::map<std::string, MirrorPtr, std::less<>> by_name;
  SharedMap<Version, PromotionPtr> promotions;  ///< the latest promotions, also of mirrors that were removed
  std::size_t promotion_bytes = 0;
  SharedMap<PartitionId, Version> last_promotions;  ///< each topic's last entry in `promotions`
  SharedMap<PartitionId, Version> last_set_asides;  ///< each topic's last reversal that has set records aside
};

/// Null when there is none.
MirrorPtr find_mirror(const View& view, std::string_view name);
/// Null unless the partition is mirrored.
MirrorProgressPtr find_progress(const View& view, const PartitionInfo& partition);
std::vector<TopicPtr> topics_of(const View& view, const MirrorInfo& mirror);
/// Whether the partition of a reversal has records that its source lacks.
inline bool has_extra_records(const Reversal::Partition& partition) { return partition.former_end() > partition.cut(); }
/// The topic that is being filled with the reversal's extra records. Null if there is none, or it is gone.
TopicPtr find_set_aside(const View& view, const MirrorInfo& mirror, const Reversal& reversal);
/// That topic has all the extra records.
bool is_set_aside_complete(const View& view, const MirrorInfo& mirror, const TopicInfo& set_aside);
/// The records before `end` are in sealed segments, and no leader from before the reversal can add more.
inline bool has_sealed_end(const PartitionInfo& partition, const Reversal& reversal, Offset end) {
  const SegmentInfo& last = partition.last();
  return last.state == SegmentState::kOpen && last.base == end && last.epoch.value() > reversal.began();
}
/// Some mirror has copied the ACL, so it is not the cluster's own.
bool is_copied_acl(const View& view, const Acl& acl);
/// The groups that have an offset which the mirror has copied, in one of these topics.
std::set<std::string> copied_groups(const View& view, const std::vector<TopicPtr>& topics);

/// Retention deletes no record from this offset on: the source of a mirrored partition still has those records.
Offset retention_limit(const View& view, const PartitionInfo& partition);
/// Compaction takes no segment that was sealed after this version: the source may have stopped compacting since.
Version compaction_limit(const View& view, const PartitionInfo& partition);

/// How long retention and compaction wait after a forced promotion, unless the topic's configs are confirmed.
inline constexpr std::uint64_t kUnconfirmedConfigsMs = 3'600'000;
/// The topic was promoted by force, and its configs have not been set since. The source's last changes of them may be
/// missing. TopicInfo::options_version is then that of the promotion.
bool has_unconfirmed_configs(const View& view, const TopicInfo& topic);

/// kRefused, for a client that writes to a mirrored topic, or a mirror that writes to a topic that it does not mirror.
Error wrong_writer(const TopicInfo& topic);

/// For a restored state, which may be older or newer than the partitions' logs: pauses the mirrors, and cuts their
/// progress back to what is certain. REQUIRES: each partition has its restored_end.
void pause_restored_mirrors(Snapshot& snapshot);

}  // namespace walrus::metadata
