// The state of the cluster while commands change it: a view whose parts are copied when they are first written, so that
// published views never change. The tables (node_table.h and the others) apply commands to it. One thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/transactions/transactions.h"
#include "metadata/state/view.h"
#include "raft/entry.h"

namespace walrus::metadata {

class Draft : public View {
 public:
  explicit Draft(std::uint32_t highest_level) : known_level(highest_level) {}

  /// An immutable copy. It shares all parts that are not written afterwards.
  ViewPtr publish();

  void set_version(Version version) { version_ = version; }
  void set_level(std::uint32_t level) { level_ = level; }
  void set_cluster_id(const Uuid& id) { cluster_id_ = id; }
  void set_access(std::shared_ptr<const Access> access) { access_ = std::move(access); }
  void set_quotas(std::shared_ptr<const Quotas> quotas) { quotas_ = std::move(quotas); }
  void set_cluster_defaults(TopicConfigsPtr defaults) { cluster_defaults_ = std::move(defaults); }
  void set_budget_since(Version index) { budget_since_ = index; }
  void set_cluster_secret(std::string secret) {
    cluster_secret_ = std::make_shared<const std::string>(std::move(secret));
  }
  void set_producer_snapshots_since(Version index) { producer_snapshots_since_ = index; }
  /// Records that the cost of an entry of the table has changed from `before` to `after` (budget.h).
  void count(Table table, TableUse before, TableUse after) { usage_.replace(table, before, after); }
  void put_partition(PartitionPtr partition);
  /// REQUIRES: it has no cursors.
  void erase_partition(const PartitionInfo& partition);
  Stripe& stripe_for_writing(std::string_view name);
  Ids& ids_for_writing(auto id) { return for_writing(ids_[stripe_of(id)]); }
  std::map<NodeId, NodeInfo>& nodes_for_writing();
  std::map<PartitionId, DeletedPartition>& deleted_for_writing();
  DiskUses& disk_uses_for_writing();
  Backup& backup_for_writing();
  Mirrors& mirrors_for_writing();
  Transactions& transactions_for_writing();
  /// Replaces `part` by a copy, unless no view shares it; a null part is created. The object that contains `part` must
  /// be writable. References into the part that was replaced are invalid afterwards.
  template <class Part>
  Part& for_writing(std::shared_ptr<const Part>& part) {
    if (!own_parts_.contains(part.get())) {
      part = part ? std::make_shared<Part>(*part) : std::make_shared<Part>();
      own_parts_.insert(part.get());
    }
    return const_cast<Part&>(*part);
  }
  /// As for_writing() above, for the part that a map has under `key`.
  template <class Key, class Part>
  Part& for_writing(SharedMap<Key, std::shared_ptr<const Part>>& map, const Key& key) {
    const auto* const part = map.find(key);
    return part != nullptr && own_parts_.contains(part->get()) ? const_cast<Part&>(**part) : for_writing(map[key]);
  }
  std::uint64_t& lost_segments_for_writing() { return lost_segments_; }

  /// A deleted topic whose leader epochs have risen (leader_epochs.h).
  struct FormerTopic {
    std::uint64_t name_hash = 0;
    std::uint64_t next_epoch = 0;
  };
  std::vector<FormerTopic> former_topics;  ///< the oldest first; in snapshots, but not in views

  // Neither views nor snapshots have the following fields.
  std::uint32_t known_level;  ///< the highest metadata level that this program can apply
  raft::Members members;      ///< the members of the Raft group
  std::map<Version, ProducerPtr> producers_by_age;
  std::size_t consumer_weight = 0;       ///< sum of weight() over all consumer groups
  std::size_t pending_weight = 0;        ///< sum of their pending_weight()
  std::size_t stored_members_bytes = 0;  ///< sum of their stored_bytes()

 private:
  /// `before` or `after` may be null.
  void count_partition(const PartitionInfo* before, const PartitionInfo* after);
  void count_open_segment(const PartitionInfo* before, const PartitionInfo* after);

  std::unordered_set<const void*> own_parts_;  // no view shares these, so they are written in place
};

}  // namespace walrus::metadata
