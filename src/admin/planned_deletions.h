// Which records a change would delete, in terms of limits and offsets. broker/deletion_preview.h counts them. Pure; any
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::admin {

struct PlannedDeletion {
  metadata::TopicPtr topic;
  /// The limits of retention that begin to apply, or apply sooner; 0 for the others.
  metadata::TopicOptions limits = {};
  std::optional<std::uint32_t> partition = {};  ///< none: all
  Offset before = {};                           ///< earlier records are deleted; may be past the end
  bool begins_compaction = false;
  bool skips_backup = false;  ///< it does not wait for the bucket, even where others do
};

/// What the cluster itself fills a topic with.
enum class TopicRole : std::uint8_t { kNone, kMirrored, kDeadLetters };

struct DeletionPreview {
  struct Topic {
    std::string name;
    std::uint64_t records = 0;
    std::uint64_t of_records = 0;            ///< all in the partitions that were counted
    std::uint32_t uncounted_partitions = 0;  ///< their leaders did not tell enough
    bool begins_compaction = false;
    /// By group, as far as the client may see it. These are the first groups by name, so that the previews of single
    /// partitions add up to exact counts.
    std::map<std::string, std::uint64_t> unread = {};
    bool has_more_groups = false;
  };
  static constexpr std::size_t kMaxListedTopics = 1'000;
  static constexpr std::size_t kMaxListedGroups = 100;

  std::vector<Topic> topics = {};  ///< those that lose records and that the client may describe; the largest loss first
  std::uint64_t unlisted_topics = 0;
  bool has_bucket = false;
  std::string backup_warning = {};    ///< for people: what the bucket cannot undo, or why the change will wait
  std::optional<Offset> before = {};  ///< of a trim. A trim before this offset deletes no more than was counted
  TopicRole role = TopicRole::kNone;  ///< of a topic that is deleted
};

/// For the commands of Call::planned.
Result<std::vector<PlannedDeletion>> deletions_by(const metadata::View& view,
                                                  std::span<const metadata::Command> commands);
TopicRole role_of(const metadata::View& view, const metadata::TopicInfo& topic);
/// Empty without a bucket, and if all that is deleted reaches the bucket first.
std::string backup_warning(const metadata::View& view, std::span<const PlannedDeletion> deletions);

}  // namespace walrus::admin
