#include "backup/service/topic_checkpoints.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "backup/format/catalog.h"
#include "backup/format/restored_state.h"
#include "backup/service/topic_content.h"
#include "backup/service/trimmed_aborts.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;

std::vector<std::string> partitions_behind(const metadata::StoredCheckpoint& checkpoint, const Snapshot& content) {
  std::set<std::uint64_t> behind;
  // A checkpoint's ranges are in the order of its partitions.
  for (int i = 0; i < std::min(checkpoint.ranges_size(), checkpoint.state().topics_size()); ++i) {
    if (checkpoint.ranges(i).behind()) behind.insert(checkpoint.state().topics(i).id());
  }
  std::vector<std::string> numbers;
  for (int i = 0; i < content.topics_size(); ++i) {
    if (behind.contains(content.topics(i).id())) numbers.push_back(std::to_string(i));
  }
  return numbers;
}

void note_beginnings(const Snapshot& state, SavedTopic& saved) {
  for (const Snapshot::TransactionalId& id : state.transactional_ids()) {
    for (const Snapshot::Transaction& each : id.unfinished()) {
      for (int i = 0; i < each.partitions_size(); ++i) {
        saved.beginnings[{each.producer_id(), each.serial(), each.partitions(i)}] = each.from_segments(i);
      }
    }
  }
}

/// The unfinished transactions of `joined` are those of `last`, and begin in a segment that `last` still has. Their
/// markers must also cover the records in the segments that the join has put in front.
void extend_transactions(Snapshot& joined, const SavedTopic& last) {
  std::map<std::uint64_t, const Snapshot::Topic*> partitions;
  for (const Snapshot::Topic& partition : joined.topics()) partitions[partition.id()] = &partition;
  for (Snapshot::TransactionalId& id : *joined.mutable_transactional_ids()) {
    for (Snapshot::Transaction& each : *id.mutable_unfinished()) {
      for (int i = 0; i < each.partitions_size(); ++i) {
        const auto began = last.beginnings.find({each.producer_id(), each.serial(), each.partitions(i)});
        if (began == last.beginnings.end()) continue;
        each.set_from_segments(i, first_segment_from(*partitions.at(each.partitions(i)), began->second));
      }
    }
  }
}

}  // namespace

Result<SavedTopic> topic_in(const Context& context, const metadata::StoredCheckpoint& checkpoint, CheckpointName name,
                            const std::string& topic) {
  WALRUS_ASSIGN(Snapshot all, restored_state(checkpoint, context.loop.wall_ms()));
  SavedTopic saved{.content = only_topic(std::move(all), topic), .checkpoint = name};
  saved.has_unfinished_abort = has_unfinished_abort(checkpoint.state(), saved.content);
  note_beginnings(checkpoint.state(), saved);
  saved.short_partitions = partitions_behind(checkpoint, saved.content);
  return saved;
}

io::Flow<Result<SavedTopic>> read_topic(const Context& context, CheckpointName name, std::string topic) {
  WALRUS_CO_ASSIGN(const auto checkpoint, co_await read_checkpoint(context.bucket, name));
  co_return topic_in(context, checkpoint, name, topic);
}

io::Flow<Result<SavedTopic>> find_newest(const Context& context, std::span<const CheckpointName> later,
                                         SavedTopic saved) {
  // A binary search. It begins at the end, since most topics still exist.
  for (std::size_t count = later.size(); !later.empty(); count = (later.size() + 1) / 2) {
    WALRUS_CO_ASSIGN(SavedTopic next, co_await read_topic(context, later[count - 1], saved.content.topics(0).name()));
    const bool has_topic = next.id() == saved.id();
    later = has_topic ? later.subspan(count) : later.first(count - 1);
    if (has_topic) saved = std::move(next);
  }
  co_return saved;
}

io::Flow<Result<JoinedTopic>> join_later(const Context& context, std::span<const CheckpointName> later,
                                         SavedTopic saved, metadata::ViewPtr live) {
  const CheckpointName first = saved.checkpoint;
  JoinedTopic joined{.saved = std::move(saved), .until = first};
  SavedTopic& all = joined.saved;
  // A bucket has thousands of checkpoints, so the step doubles for as long as it leaves no gap.
  for (std::size_t step = 1; !later.empty();) {
    if (live && !needs_later_checkpoint(all.content, *live, *live->find_topic(all.id()))) break;
    step = std::min(step, later.size());
    WALRUS_CO_ASSIGN(SavedTopic next, co_await read_topic(context, later[step - 1], all.content.topics(0).name()));
    if (next.id() == all.id() && continues(all.content, next.content)) {
      if (all.has_unfinished_abort) {
        WALRUS_CO_TRY(co_await add_trimmed_aborts(context.bucket, all.content, next.content));
      }
      continue_with(all.content, next.content);
      extend_transactions(all.content, next);
      all.has_unfinished_abort = next.has_unfinished_abort;
      all.short_partitions = std::move(next.short_partitions);
      joined.until = next.checkpoint;
      later = later.subspan(step);
      step *= 2;
    } else if (step > 1) {
      step /= 2;
    } else if (!next.checkpoint.complete && later.size() > 1) {
      later = later.subspan(1);  // no deletion has relied on a partial checkpoint
    } else {
      if (next.id() == all.id()) joined.after_gap = std::move(next);
      break;
    }
  }
  co_return joined;
}

}  // namespace walrus::backup
