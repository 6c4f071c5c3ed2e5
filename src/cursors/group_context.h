// What the groups of one partition share; see Group.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/ids.h"
#include "cursors/group_cursor.h"
#include "io/file.h"
#include "io/loop.h"
#include "metadata/state/view.h"

namespace walrus::cursors {

class Group;

/// How soon Raft is to learn of a change.
enum class Urgency {
  kSoon,  ///< within limits::kCursorFlushInterval
  kNow,   ///< somebody waits for it
};

/// Everything that the context refers to outlives GroupTable::freeze().
struct GroupContext {
  io::Loop& loop;
  PartitionId partition;
  std::string topic;
  std::uint32_t index = 0;  ///< of the partition in its topic
  Epoch epoch;
  GroupCursor::Source records;  ///< its moved() is not used
  /// The group has a state that Raft does not know yet.
  std::function<void(const std::shared_ptr<Group>&, Urgency)> changed;
  /// Asks for a call of Group::expire() at that time.
  std::function<void(io::TimePoint)> call_at = {};
  /// A call is parked until the given time: asks for Group::expire() at that time, and for Group::wake() on new
  /// records.
  std::function<void(io::TimePoint)> parked_until = {};
  /// Appends a batch of one record to a topic, which is created if it does not exist.
  std::function<void(const std::string& topic, std::string batch, io::Done done)> append;
  /// Asks a quorum whether this node still leads the segment.
  std::function<void(io::Done done)> confirm;
  /// A work queue has given up a record; `dropped`: it has no dead-letter topic.
  std::function<void(const std::string& group, bool dropped)> on_dead_letter;
  std::function<metadata::ViewPtr()> view = {};
};

}  // namespace walrus::cursors
