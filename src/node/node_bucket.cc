// How a node's parts reach its backup, which runs on another loop.
#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "node/node.h"
#include "node/shard.h"

namespace walrus::node {

void Node::use_bucket(io::Loop& loop, BucketFor bucket_for, backup::Options options) {
  bucket_for_ = std::move(bucket_for);
  backup_options_ = std::move(options);
  backup_loop_ = &loop;
  backup_metadata_ = metadata_->client_for(loop);
  backup_ = std::make_unique<backup::NodeBackup>(
      backup::Context{loop, *backup_metadata_, bucket_for_(loop), bucket_counters_, backup_options_,
                      std::bind_front(&Node::flush_witnesses, this), std::bind_front(&Node::read_for_backup, this)});
  controller_->use_bucket({[this] { return excess_bytes(); }, std::bind_front(&Node::read_back, this)});
}

io::Flow<Result<metadata::Version>> Node::read_back(PartitionId partition, SegmentId segment) {
  co_return co_await io::completion<Result<metadata::Version>>([&](auto done) {
    backup_loop_->post([this, partition, segment, done = io::on_loop(loop_, std::move(done))]() mutable {
      backup_->uploads().read_back({partition, segment}, std::move(done));
    });
  });
}

void Node::read_for_backup(storage::SegmentKey key, Offset from, storage::BatchesDone done) {
  const metadata::PartitionPtr partition = backup_metadata_->view()->find_partition(key.partition);
  if (!partition) return done(fail(ErrorCode::kTopicNotFound));
  shards_.post(brokers_.shard_of(partition->name),
               [key, from, done = io::on_loop(*backup_loop_, std::move(done))](Shard& asked) mutable {
                 asked.backup().read_records(key, from, std::move(done));
               });
}

void Node::report_no_bucket() { no_bucket_.start(backup::report_no_bucket(loop_, metadata_->client(), id())); }

std::uint64_t Node::excess_bytes() const {
  const io::DiskSpace space = volume().space();
  const std::uint64_t wanted_free = space.size_bytes / 100 * (100 - options_.evict_above_percent);
  return wanted_free - std::min(wanted_free, space.free_bytes);
}

}  // namespace walrus::node
