#include "metadata/state/snapshot_writer.h"

#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "metadata/state/access/access_changes.h"
#include "metadata/state/access/quota_table.h"
#include "metadata/state/consumer_groups/consumer_group_store.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/mirrors/mirror_table.h"
#include "metadata/state/mirrors/promotion_table.h"
#include "metadata/state/nodes/node_table.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/partitions/topic_table.h"
#include "metadata/state/transactions/producer_table.h"
#include "metadata/state/transactions/transaction_index.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {
namespace {

/// The limits of one step. Each limit is about a millisecond of work.
constexpr std::size_t kStepBytes = 256 * limits::kKiB;
constexpr std::size_t kStepEntries = 2'000;

/// The segments and cursors of one partition that are not written yet.
class PartitionEntries {
 public:
  PartitionEntries(const Draft& state, const PartitionInfo& partition)
      : segments_(partition.segments), groups_(*state.groups(partition)), group_(groups_.begin()) {}

  bool done() const { return segment_ == segments_.size() && group_ == groups_.end(); }
  /// Writes up to kStepEntries, and returns how many.
  std::size_t write_some(Snapshot::Topic& to) {
    std::size_t count = 0;
    for (; count < kStepEntries && segment_ < segments_.size(); ++count) {
      write_segment(segments_[segment_++], *to.add_segments());
    }
    for (; count < kStepEntries && group_ != groups_.end(); ++count, ++group_) {
      write_cursor(group_->first, group_->second, *to.add_groups());
    }
    return count;
  }

 private:
  const SegmentList& segments_;
  const Groups& groups_;
  std::size_t segment_ = 0;
  Groups::Iterator group_;
};

/// A partition with more entries than a step may have. Its length is written first, so its pieces are buffered until
/// all are serialized.
class LargePartition {
 public:
  LargePartition(const Snapshot::Topic& begun, PartitionEntries rest) : rest_(rest) { keep(begun); }

  /// True after the last step.
  bool step(std::string& out) {
    if (rest_.done()) {
      out += pieces_.front();
      pieces_.pop_front();
      return pieces_.empty();
    }
    Snapshot::Topic piece;
    rest_.write_some(piece);
    keep(piece);
    if (!rest_.done()) return false;
    constexpr int kLengthDelimited = 2;
    std::array<std::uint8_t, 16> head{(Snapshot::kTopicsFieldNumber << 3) | kLengthDelimited};
    out.append(head.data(), google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(bytes_, &head[1]));
    return false;
  }

 private:
  void keep(const Snapshot::Topic& piece) { bytes_ += pieces_.emplace_back(piece.SerializeAsString()).size(); }

  PartitionEntries rest_;
  std::deque<std::string> pieces_;
  std::uint64_t bytes_ = 0;
};

class PartitionSteps {
 public:
  explicit PartitionSteps(const Draft& state) : state_(state), partitions_(state.all_partitions()) {}

  bool operator()(std::string& out) {
    if (large_ && !large_->step(out)) return false;
    large_.reset();
    Snapshot part;
    for (std::size_t entries = 0; !large_ && entries < kStepEntries && next_ < partitions_.size(); ++next_) {
      Snapshot::Topic& topic = *part.add_topics();
      write_partition_head(*partitions_[next_], topic);
      PartitionEntries rest(state_, *partitions_[next_]);
      entries += 1 + rest.write_some(topic);
      if (rest.done()) continue;
      large_.emplace(topic, rest);
      part.mutable_topics()->RemoveLast();
    }
    part.AppendToString(&out);
    return !large_ && next_ == partitions_.size();
  }

 private:
  const Draft& state_;
  std::vector<const PartitionInfo*> partitions_;
  std::size_t next_ = 0;
  std::optional<LargePartition> large_;
};

/// Calls `write(i, part)` for each i below `count`.
template <class Write>
raft::SnapshotSteps in_parts(std::size_t count, Write write) {
  return [count, write, next = std::size_t{0}](std::string& out) mutable {
    for (const std::size_t limit = out.size() + kStepBytes; next < count && out.size() < limit; ++next) {
      Snapshot part;
      write(next, part);
      part.AppendToString(&out);
    }
    return next == count;
  };
}

template <class Write>
raft::SnapshotSteps at_once(Write write) {
  return in_parts(1, [write](std::size_t, Snapshot& to) { write(to); });
}

}  // namespace

raft::SnapshotSteps write_snapshot(std::shared_ptr<const Draft> state) {
  const Draft& from = *state;
  std::deque<raft::SnapshotSteps> tables;
  tables.push_back(at_once([&from](Snapshot& to) {
    to.set_format(kSnapshotFormat);
    to.set_version(from.version());
    if (!from.cluster_id().is_nil()) to.set_cluster_id(uuid_bytes(from.cluster_id()));
    write_nodes(from, to);
  }));
  tables.emplace_back(PartitionSteps(from));
  tables.push_back(at_once([&from](Snapshot& to) {
    write_deleted_partitions(from, to);
    write_former_topics(from, to);
    write_producers(from, to);
    to.set_level(from.level());
    to.set_budget_since(from.budget_since());
    to.set_producer_snapshots_since(from.producer_snapshots_since());
    to.set_cluster_secret(std::string(from.cluster_secret()));
  }));
  tables.push_back(
      in_parts(View::kStripes, [&from](std::size_t i, Snapshot& to) { write_consumer_groups(from.stripe(i), to); }));
  tables.push_back(at_once([&from](Snapshot& to) {
    if (from.access()) write_access(*from.access(), *to.mutable_access());
  }));
  tables.push_back(in_parts(TransactionalIds::kStripes, std::bind_front(write_transactional_ids, std::cref(from))));
  tables.push_back(in_parts(TransactionalIds::kStripes, std::bind_front(write_aborts, std::cref(from))));
  tables.push_back(at_once([&from](Snapshot& to) {
    if (from.backup().state.ByteSizeLong() > 0) *to.mutable_backup() = from.backup().state;
  }));
  tables.push_back(
      in_parts(View::kStripes, [&from](std::size_t i, Snapshot& to) { write_group_configs(from.stripe(i), to); }));
  tables.push_back(write_mirrors(from));
  tables.push_back(write_promotions(from));
  tables.push_back(at_once([&from](Snapshot& to) {
    write_quotas(from, to);
    write_cluster_defaults(from, to);
  }));
  return [state = std::move(state), tables = std::move(tables)](std::string& out) mutable {
    while (!tables.empty() && tables.front()(out)) tables.pop_front();
    return tables.empty();
  };
}

}  // namespace walrus::metadata
