// The topics of a store with their segments, retention and cursors. A pure function of the sequence of catalog records:
// apply() adds one, and snapshot() returns records that lead from an empty catalog to this one. One thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "embedded/catalog_format.h"

namespace walrus::embedded {

class Catalog {
 public:
  struct Segment {
    SegmentId id;
    Offset base;
    std::int64_t newest_ms = 0;  ///< when the last record was appended; 0 (not known here) for the open segment
  };
  struct Topic {
    std::string name;
    Offset start;
    catalog::Retention retention;
    std::vector<Segment> segments;  ///< ascending; the last is the open one; empty only just after creation
    std::map<std::string, Offset> cursors;
  };

  /// kCorrupt when the record contradicts the catalog; then nothing has changed. A record about a removed topic has no
  /// effect: a removal may overtake, say, the position of a cursor.
  Status apply(const catalog::Record& record);
  /// Applies the records of a batch of the catalog's log, up to the first error.
  Status apply_batch(std::string_view batch);
  std::vector<catalog::Record> snapshot() const;

  const std::map<PartitionId, Topic>& topics() const { return topics_; }
  /// Higher than the id of every topic that ever was.
  PartitionId next_topic() const { return next_topic_; }
  /// False until the first record is applied.
  bool began() const { return began_; }

  bool names(PartitionId topic, SegmentId segment) const;
  /// The topic's id was assigned once, and the topic is gone.
  bool has_removed(PartitionId topic) const { return topic < next_topic_ && !topics_.contains(topic); }
  /// The segment was removed with its topic, or the topic's start has moved past it. Only such a segment is deleted.
  bool has_removed(PartitionId topic, SegmentId segment) const;

 private:
  Status apply_record(const catalog::SnapshotBegins& record);
  Status apply_record(const catalog::TopicCreated& record);
  Status apply_record(const catalog::TopicRemoved& record);
  Status apply_record(const catalog::SegmentOpened& record);
  Status apply_record(const catalog::StartMoved& record);
  Status apply_record(const catalog::RetentionSet& record);
  Status apply_record(const catalog::CursorMoved& record);
  Status apply_record(const catalog::CursorRemoved& record);

  bool began_ = false;
  std::map<PartitionId, Topic> topics_;
  PartitionId next_topic_{1};
};

}  // namespace walrus::embedded
