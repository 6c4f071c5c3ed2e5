#include "metadata/state/draft.h"

#include <utility>

namespace walrus::metadata {

ViewPtr Draft::publish() {
  constexpr std::size_t kMaxReusedSlots = 4'096;  // clear() costs as much as the table was ever large
  if (own_parts_.bucket_count() > kMaxReusedSlots) own_parts_ = std::unordered_set<const void*>();
  own_parts_.clear();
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

}  // namespace walrus::metadata
