// How far mirrors and their topics are behind, from the reports in the metadata. So every node gives the same figures,
// also while the source or a leader is down. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "admin/call.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::admin {

/// Rounded up, so that a lag is never too low.
std::int64_t seconds_since(std::int64_t then_ms, std::int64_t now_ms);

/// The notice with its topic, as one line.
std::string sentence_of(const metadata::MirrorNotice& notice);

/// The state and lag of a set of mirrored partitions.
struct MirrorLag {
  std::uint64_t partitions = 0;
  std::uint64_t starting = 0;  ///< partitions that have not reported yet
  std::uint64_t failing = 0;   ///< partitions that retry
  std::uint64_t stopped = 0;   ///< partitions that wait for an operator
  std::uint64_t diverged = 0;  ///< stopped partitions that have records which the source has lost
  std::uint64_t records = 0;   ///< offsets up to the ends that the source has last told
  std::uint64_t skipped = 0;
  std::uint64_t throttled = 0;
  std::int64_t seconds = 0;  ///< the copy may lack what the source got in this many seconds before now

  void add(const metadata::MirrorProgress& progress, std::int64_t now_ms);
  /// The worst state among the partitions: "stopped", "failing", "starting" or "copying".
  std::string_view state() const;
};

struct MirrorSummary {
  std::string name;
  bool paused = false;
  MirrorLag lag = {};
  std::uint64_t problems = 0;  ///< the problems among the mirror's notices
  bool is_new = false;         ///< the mirror has not had all the source's topics yet

  /// One of the states of MirrorLag, or "paused".
  std::string_view state() const;
  /// A sentence that names no topic; empty when all is well.
  std::string finding() const;
};
std::vector<MirrorSummary> summarize_mirrors(const metadata::View& view, std::int64_t now_ms);

struct MirroredPartition {
  Offset start;
  metadata::MirrorProgressPtr progress;
  MirrorLag lag = {};
};

struct MirroredTopic {
  std::string name;
  MirrorLag lag = {};
  std::string problem = {};                        ///< from the first stopped partition, else the first failing one
  std::vector<MirroredPartition> partitions = {};  ///< only if this topic was asked for
};
/// REQUIRES: the topic is mirrored.
MirroredTopic describe_mirrored(const metadata::View& view, const metadata::TopicInfo& topic, std::int64_t now_ms);

/// What the copy is known to lack below its end, or to have in excess. REQUIRES: the topic is mirrored.
std::vector<std::string> known_omissions(const metadata::View& view, const metadata::TopicInfo& topic);

/// The groups that the mirror selects, and whose offsets in one of these topics it keeps up to date.
std::size_t count_copied_groups(const metadata::View& view, const metadata::MirrorInfo& mirror,
                                const std::vector<metadata::TopicPtr>& topics);

struct MirrorStatus {
  MirrorSummary summary;
  metadata::MirrorConfig config;
  std::vector<metadata::MirrorNotice> notices = {};
  std::vector<MirroredTopic> topics = {};  ///< the worst first, up to a limit
  std::size_t topic_count = 0;
  std::size_t group_count = 0;  ///< groups whose offsets the mirror has copied
};
/// With the topics that the client may describe. With `only_topic`: just that one, with its partitions and its mirror.
std::vector<MirrorStatus> describe_mirrors(const Call& call, const metadata::View& view, std::int64_t now_ms,
                                           std::string_view only_topic = {});

}  // namespace walrus::admin
