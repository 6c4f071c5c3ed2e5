// Adds, changes and removes mirrors, for every protocol. Works on any node.
//
// Failure: those of call.h; kInvalidArgument and kRefused with the reason; kExists, kNotFound; the errors of the
// source.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/call.h"
#include "base/limits.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::admin {

/// Topics of one mirror.
struct TopicSelection {
  std::vector<std::string> topics = {};
  std::string mirror = {};  ///< if `topics` is empty, all topics of this mirror
};

/// A comparison of copies with their source.
struct Verification : TopicSelection {
  std::chrono::milliseconds timeout = std::chrono::minutes(1);  ///< how long to wait until nothing differs
  bool all_records = false;                                     ///< false: compare only each partition's last record
  bool for_promotion = false;  ///< the source must get no more records, and a difference is an error

  /// After this time the call fails, whatever it has found.
  std::chrono::milliseconds longest_time() const {
    if (for_promotion) return timeout;
    return timeout + (all_records ? limits::kLongestRecordComparison : limits::kLongestComparison);
  }
};

struct Verified {
  std::vector<metadata::MirrorNotice> notices = {};  ///< the problems among them are differences
  std::vector<std::string> not_copied = {};          ///< what the mirror's settings leave out, or no mirror copies
  std::vector<PartitionId> topics = {};
  std::map<PartitionId, Offset> source_ends = {};
  std::uint64_t groups = 0;   ///< groups with offsets in these topics at the source
  std::uint64_t records = 0;  ///< records that `all_records` has found on both sides
};

/// Topics of this cluster become copies of those that the source has promoted from them.
struct ReversalRequest {
  std::string mirror;
  metadata::ChangeMirror::Configure configure;  ///< creates or changes the mirror
  std::chrono::milliseconds timeout;            ///< how long to wait for open transactions, and for the end
};
struct BegunReversal {
  std::set<std::string> only_here = {};          ///< topics that the source does not have
  std::set<std::string> mirrors_at_source = {};  ///< the source's mirrors that promoted the topics and still exist
  std::set<std::string> active_groups = {};      ///< groups that have members here
  std::set<std::string> parted_earlier = {};     ///< topics with a partition that is cut before the promotion's cut
};

/// What these calls need of a source. It outlives them.
class MirrorSources {
 public:
  struct Found {
    std::string cluster_id;
    std::size_t topics = 0;  ///< the topics that the patterns select
  };

  virtual ~MirrorSources() = default;
  /// Connects and logs in.
  virtual io::Flow<Result<Found>> probe(metadata::MirrorConfig config) = 0;
  /// Brings configs and the offsets of groups up to date, and compares the topics. REQUIRES: `request.mirror` is set.
  virtual io::Flow<Result<Verified>> verify(Verification request) = 0;
  /// Halts the topics of `record`, finds their cuts and promotes them. The source is not asked.
  virtual io::Flow<Result<metadata::PromotionRecord>> promote(metadata::PromotionRecord record) = 0;
  /// The reversals go on after the call, if they have not finished by its timeout.
  virtual io::Flow<Result<BegunReversal>> reverse(ReversalRequest request) = 0;
};

/// What is not given stays as it is. The fields are those of metadata::MirrorConfig.
struct MirrorChange {
  bool is_new = false;
  std::optional<std::vector<std::string>> servers = {};
  std::optional<std::string> credentials = {};
  std::optional<std::string> topics = {};
  std::optional<std::string> excluded = {};
  std::optional<std::string> groups = {};
  std::optional<bool> keeps_deleted = {};
  std::optional<std::uint64_t> bytes_per_second = {};
  std::optional<std::uint32_t> refresh_ms = {};
  std::optional<std::int64_t> start_ms = {};
  std::optional<std::string> acl_users = {};
};
/// The command lacks the id of a new mirror's source.
Result<metadata::Command> plan_mirror(const metadata::View& view, const std::string& name, const MirrorChange& change);
/// The source has to respond. Gives the number of its topics that the patterns select.
io::Flow<Result<std::size_t>> configure_mirror(Call call, MirrorSources& sources, std::string name,
                                               MirrorChange change);
io::Flow<Status> pause_mirror(Call call, std::string name);
/// The mirror's stopped partitions try again, too.
io::Flow<Status> resume_mirror(Call call, std::string name);
io::Flow<Status> remove_mirror(Call call, std::string name);
/// The topic's stopped partitions go on without what the source no longer has.
io::Flow<Status> skip_missing(Call call, std::string topic);

/// kNotFound, kTopicNotFound or kRefused when there is no such mirror, or no mirrored topic of that name.
Result<metadata::MirrorPtr> mirror_named(const metadata::View& view, const std::string& name);
Result<metadata::TopicPtr> mirrored_topic(const metadata::View& view, const std::string& name);

/// Whether the client may learn of this topic. An empty name stands for none.
inline bool may_see_topic(const Call& call, const std::string& topic) {
  return topic.empty() || call.may_describe(metadata::Resource::kTopic, topic);
}

/// Whether `name` is valid for a mirror or its credentials file. Such a name cannot lead out of a directory.
bool is_plain_name(std::string_view name);
/// The id is that of a Walrus cluster. Those of Apache Kafka have another form.
inline bool is_walrus_cluster(std::string_view cluster_id) { return Uuid::parse(cluster_id).has_value(); }
/// The topic config is about the cluster's own nodes and bucket, so no mirror copies it.
bool is_local_config(std::string_view name);
/// The mirror keeps this config of its topics as the source has it.
bool follows_config(const metadata::MirrorConfig& mirror, std::string_view name);

}  // namespace walrus::admin
