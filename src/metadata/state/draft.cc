#include "metadata/state/draft.h"

#include <utility>

namespace walrus::metadata {

ViewPtr Draft::publish() {
  own_buckets_.reset();
  own_ids_.reset();
  own_groups_.clear();
  if (!own_parts_.empty()) own_parts_ = std::unordered_set<const void*>();  // clear() keeps a large table
  own_nodes_ = false;
  own_deleted_ = false;
  return std::make_shared<const View>(*this);
}

void Draft::put_partition(PartitionPtr partition) {
  const bool is_new = !std::exchange(ids_for_writing(partition->id).partitions[partition->id], partition);
  if (is_new && partition->index == 0) ++topic_count_;
  bucket_for_writing(partition->name).partitions[partition->name] = std::move(partition);
}

void Draft::erase_partition(const PartitionInfo& partition) {
  if (partition.index == 0) --topic_count_;
  ids_for_writing(partition.id).partitions.erase(partition.id);
  Bucket& bucket = bucket_for_writing(partition.name);
  bucket.groups.erase(partition.id);
  bucket.partitions.erase(partition.name);
}

View::Bucket& Draft::bucket_for_writing(std::string_view name) {
  const std::size_t i = View::bucket_of(name);
  if (!own_buckets_[i]) buckets_[i] = std::make_shared<View::Bucket>(*buckets_[i]);
  own_buckets_[i] = true;
  return const_cast<View::Bucket&>(*buckets_[i]);  // made by this object, seen by no view yet
}

View::Ids& Draft::own_ids(std::size_t i) {
  if (!own_ids_[i]) ids_[i] = std::make_shared<View::Ids>(*ids_[i]);
  own_ids_[i] = true;
  return const_cast<View::Ids&>(*ids_[i]);
}

Groups& Draft::groups_for_writing(const PartitionInfo& partition) {
  std::shared_ptr<const Groups>& groups = bucket_for_writing(partition.name).groups[partition.id];
  if (groups == nullptr) {
    groups = std::make_shared<Groups>();
  } else if (!own_groups_.contains(partition.id)) {
    groups = std::make_shared<Groups>(*groups);
  }
  own_groups_.insert(partition.id);
  return const_cast<Groups&>(*groups);  // made by this object, seen by no view yet
}

std::map<NodeId, NodeInfo>& Draft::nodes_for_writing() {
  using Nodes = std::map<NodeId, NodeInfo>;
  // The replaced table stays for callers that still hold references into it.
  if (!own_nodes_) replaced_nodes_ = std::exchange(nodes_, std::make_shared<Nodes>(*nodes_));
  own_nodes_ = true;
  return const_cast<Nodes&>(*nodes_);
}

std::map<PartitionId, DeletedPartition>& Draft::deleted_for_writing() {
  using Deleted = std::map<PartitionId, DeletedPartition>;
  if (!own_deleted_) deleted_ = std::make_shared<Deleted>(*deleted_);
  own_deleted_ = true;
  return const_cast<Deleted&>(*deleted_);
}

}  // namespace walrus::metadata
