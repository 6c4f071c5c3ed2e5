// Reads one topic from checkpoints, and joins what several of them have of it. Only on the backup's loop.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "backup/format/layout.h"
#include "backup/service/context.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::backup {

/// What a checkpoint has of a topic.
struct SavedTopic {
  metadata::Snapshot content;  ///< has no partitions if the checkpoint lacks the topic
  CheckpointName checkpoint;
  bool has_unfinished_abort = false;
  /// The segment in which each unfinished transaction began, which may be trimmed. By producer, serial and partition.
  std::map<std::array<std::uint64_t, 3>, std::uint64_t> beginnings = {};
  std::vector<std::string> short_partitions = {};  ///< the numbers of those whose newest records the checkpoint lacks

  /// 0 if the checkpoint lacks the topic.
  PartitionId id() const { return content.topics().empty() ? PartitionId() : PartitionId(content.topics(0).id()); }
};

Result<SavedTopic> topic_in(const Context& context, const metadata::StoredCheckpoint& checkpoint, CheckpointName name,
                            const std::string& topic);
io::Flow<Result<SavedTopic>> read_topic(const Context& context, CheckpointName name, std::string topic);

/// The topic in the newest of the `later` checkpoints that has it; `saved` if none has.
io::Flow<Result<SavedTopic>> find_newest(const Context& context, std::span<const CheckpointName> later,
                                         SavedTopic saved);

struct JoinedTopic {
  SavedTopic saved;      ///< its checkpoint is the first one
  CheckpointName until;  ///< the last one
  /// The topic in the checkpoint after that, if it could not be joined: records between the two were deleted before a
  /// checkpoint had them.
  std::optional<SavedTopic> after_gap = {};
};

/// Adds the records of the `later` checkpoints, which must all have the topic. If `live` is the cluster's view, it adds
/// only as many as are needed to reach the start of the topic there.
io::Flow<Result<JoinedTopic>> join_later(const Context& context, std::span<const CheckpointName> later,
                                         SavedTopic saved, metadata::ViewPtr live = nullptr);

}  // namespace walrus::backup
