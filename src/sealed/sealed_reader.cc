#include "sealed/sealed_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "io/message.h"
#include "metadata/state/nodes/racks.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/record_search.h"
#include "storage/transaction_batch.h"

namespace walrus::sealed {
namespace {

std::unexpected<Error> no_bucket() {
  return fail(ErrorCode::kUnavailable, "the records are in the bucket, and this node has no --bucket");
}

}  // namespace

bool SealedReader::is_cold(const metadata::SegmentInfo& segment) const {
  if (cold_ == nullptr || !segment.fully_uploaded()) return segment.remote();
  const metadata::ViewPtr view = metadata_.view();
  return std::ranges::none_of(segment.replicas, [&](NodeId node) { return node == self_ || view->is_up(node); });
}

void SealedReader::read_sealed(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                               Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  if (is_cold(segment)) {
    return cold_ != nullptr ? cold_->read(partition.id, segment, from, max_bytes, std::move(done)) : done(no_bucket());
  }
  if (cold_ == nullptr || !segment.fully_uploaded())
    return read_held(partition, segment, from, max_bytes, std::move(done));
  read_held(partition, segment, from, max_bytes,
            [this, id = partition.id, segment, from, max_bytes,
             done = std::move(done)](Result<storage::Batches> batches) mutable {
              batches || cold_ == nullptr ? done(std::move(batches))
                                          : cold_->read(id, segment, from, max_bytes, std::move(done));
            });
}

void SealedReader::read_held(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                             Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  if (segment.lost()) {
    return done(fail(ErrorCode::kCorrupt, fmt::format("topic {} segment {} is lost: the disks of all that held it are "
                                                      "gone",
                                                      partition.name, segment.id)));
  }
  std::vector<NodeId> others = segment.replicas;
  if (std::erase(others, self_) == 0) return fetch(partition.id, segment.id, others, from, max_bytes, std::move(done));
  auto or_elsewhere = [this, id = partition.id, segment = segment.id, others = std::move(others), from, max_bytes,
                       done = std::move(done)](Result<storage::Batches> batches) mutable {
    if (batches || others.empty()) return done(std::move(batches));
    fetch(id, segment, std::move(others), from, max_bytes, std::move(done), batches.error().code);
  };
  read_local(partition, segment, from, max_bytes, std::move(or_elsewhere));
}

Result<storage::Segment*> SealedReader::open_local(const metadata::PartitionInfo& partition,
                                                   const metadata::SegmentInfo& segment, Offset from) {
  if (!segment.has_replica(self_)) return fail(ErrorCode::kNotFound, "this node holds no replica of the segment");
  const storage::SegmentKey key{partition.id, segment.id};
  // The caller may have an earlier view. Files that were deleted since then are not damaged.
  const metadata::PartitionPtr now = metadata_.view()->find_partition(partition.id);
  if (now && now->has_left_nodes(segment.id)) {
    return fail(ErrorCode::kUnavailable, "the segment was cleaned or trimmed meanwhile");
  }
  WALRUS_ASSIGN(storage::Segment * opened, store_.open_segment(key, segment.base));
  if (opened->end() >= segment.end) return opened;
  damaged_(key);
  // No other node has a replica, so the remaining records are read from this one.
  if (segment.replicas.size() == 1 && from < opened->end()) return opened;
  return fail(ErrorCode::kCorrupt, fmt::format("topic {} segment {}: the file here ends at {}, not at {}",
                                               partition.name, segment.id, opened->end(), segment.end));
}

void SealedReader::read_local(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                              Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  auto opened = open_local(partition, segment, from);
  if (!opened) return done(fail(opened.error()));
  (*opened)->read(from, std::min(segment.end, (*opened)->end()), max_bytes,
                  [this, key = (*opened)->key(), done = std::move(done)](Result<storage::Batches> batches) mutable {
                    if (!batches && batches.error().code == ErrorCode::kCorrupt) damaged_(key);
                    done(std::move(batches));
                  });
}

void SealedReader::read_committed(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                                  Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  read_sealed(partition, segment, from, max_bytes,
              [this, id = partition.id, done = std::move(done)](Result<storage::Batches> batches) mutable {
                empty_aborted(id, std::move(batches), 0, std::move(done));
              });
}

void SealedReader::empty_aborted(PartitionId partition, Result<storage::Batches> batches, metadata::Version version,
                                 storage::BatchesDone done) {
  if (!batches || !storage::any_transactional(*batches)) return done(std::move(batches));
  aborts_.find(partition, *batches, version,
               [read = *batches, done = std::move(done)](Result<AbortedRanges> aborted) mutable {
                 if (!aborted) return done(fail(aborted.error()));
                 storage::empty_aborted(*std::move(aborted), read);
                 done(std::move(read));
               });
}

void SealedReader::read_batch(const metadata::PartitionInfo& partition, Offset offset, storage::BatchesDone done) {
  const metadata::SegmentInfo& segment = *partition.holding(offset);
  if (segment.sealed()) return read_sealed(partition, segment, offset, 1, std::move(done));
  if (segment.leader != self_) return fetch(partition.id, segment.id, {segment.leader}, offset, 1, std::move(done));
  const auto opened = store_.open_segment({partition.id, segment.id}, segment.base);
  if (!opened || (*opened)->end() <= offset) {
    return done(fail(ErrorCode::kUnavailable, "the open segment is being recovered"));
  }
  (*opened)->read(offset, (*opened)->end(), 1, std::move(done));
}

storage::Segment* SealedReader::open_replica(const metadata::PartitionInfo& partition) const {
  const metadata::SegmentInfo& last = partition.last();
  if (last.state != metadata::SegmentState::kOpen || !last.has_replica(self_)) return nullptr;
  storage::Segment* const replica = store_.find({partition.id, last.id});
  return replica != nullptr && replica->status() && replica->base() == last.base ? replica : nullptr;
}

std::uint64_t SealedReader::bytes_here(const metadata::PartitionInfo& partition) {
  std::uint64_t bytes = 0;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (!segment.has_replica(self_)) continue;
    if (segment.sealed()) {
      bytes += segment.bytes;
    } else if (const auto open = store_.open_segment({partition.id, segment.id}, segment.base)) {
      bytes += (*open)->bytes();
    }
  }
  return bytes;
}

void SealedReader::find_time(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                             std::int64_t timestamp_ms, storage::OffsetDone done) {
  if (segment.remote()) {
    return cold_ != nullptr ? cold_->find_time(segment, timestamp_ms, std::move(done)) : done(no_bucket());
  }
  std::vector<NodeId> others = segment.replicas;
  if (std::erase(others, self_) == 0) return locate(partition.id, segment.id, others, timestamp_ms, std::move(done));
  auto or_elsewhere = [this, id = partition.id, segment = segment.id, others = std::move(others), timestamp_ms,
                       done = std::move(done)](Result<Offset> found) mutable {
    if (found || others.empty()) return done(std::move(found));
    locate(id, segment, std::move(others), timestamp_ms, std::move(done));
  };
  find_time_local(partition, segment, timestamp_ms, std::move(or_elsewhere));
}

void SealedReader::find_time_local(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                                   std::int64_t timestamp_ms, storage::OffsetDone done) {
  auto opened = open_local(partition, segment, segment.base);
  if (!opened) return done(fail(opened.error()));
  const Offset end = std::min(segment.end, (*opened)->end());
  auto on_found = [end, sealed_end = segment.end, done = std::move(done)](Result<Offset> found) mutable {
    if (found && *found == end) found = sealed_end;
    done(std::move(found));
  };
  storage::find_record(**opened, timestamp_ms, end, decompressed_, std::move(on_found));
}

/// Nodes that are marked down come last: a call to a lost host ends only after a timeout. This node's rack comes first.
NodeId SealedReader::take_next(std::vector<NodeId>& holders) const {
  const metadata::ViewPtr view = metadata_.view();
  const auto next = std::ranges::min_element(holders, {}, [&](NodeId node) {
    return std::pair(!view->is_up(node), metadata::count_in_rack(view->nodes(), {&node, 1}, self_) == 0);
  });
  const NodeId holder = *next;
  holders.erase(next);
  return holder;
}

void SealedReader::fetch(PartitionId partition, SegmentId segment, std::vector<NodeId> holders, Offset from,
                         std::size_t max_bytes, storage::BatchesDone done, std::optional<ErrorCode> so_far) {
  if (holders.empty() && so_far == ErrorCode::kCorrupt) return done(fail(*so_far, "every copy is damaged there"));
  if (holders.empty()) return done(fail(ErrorCode::kUnavailable, "no node that holds the segment answers"));
  const NodeId holder = take_next(holders);
  peer::Fetch request;
  request.set_topic_id(partition.value());
  request.set_segment_id(segment.value());
  request.set_from(from.value());
  request.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
  request.set_version(metadata_.view()->version());
  auto on_reply = [this, partition, segment, holders = std::move(holders), from, max_bytes, done = std::move(done),
                   so_far](Result<io::Message> reply) mutable {
    // kCorrupt only if all replicas are damaged: another holder may have an intact one.
    if (!reply) {
      const ErrorCode code = reply.error().code;
      so_far = so_far.value_or(code) == code ? code : ErrorCode::kUnavailable;
      return fetch(partition, segment, std::move(holders), from, max_bytes, std::move(done), so_far);
    }
    auto batches = replication::split_batches(reply->body);
    if (!batches || batches->empty()) {
      return fetch(partition, segment, std::move(holders), from, max_bytes, std::move(done), ErrorCode::kUnavailable);
    }
    done(std::move(*batches));
  };
  transport_.call(holder, io::make_message(peer::FETCH, request), limits::kCallTimeout, std::move(on_reply));
}

void SealedReader::locate(PartitionId partition, SegmentId segment, std::vector<NodeId> holders,
                          std::int64_t timestamp_ms, storage::OffsetDone done) {
  if (holders.empty()) return done(fail(ErrorCode::kUnavailable, "no node that holds the segment answers"));
  const NodeId holder = take_next(holders);
  peer::Locate request;
  request.set_topic_id(partition.value());
  request.set_segment_id(segment.value());
  request.set_version(metadata_.view()->version());
  request.set_timestamp_ms(timestamp_ms);
  auto on_reply = [this, partition, segment, holders = std::move(holders), timestamp_ms,
                   done = std::move(done)](Result<io::Message> reply) mutable {
    if (reply) {
      const auto header = io::parse_header<peer::LocateReply>(*reply, peer::LOCATE_REPLY);
      if (header) return done(Offset(header->offset()));
    }
    locate(partition, segment, std::move(holders), timestamp_ms, std::move(done));
  };
  transport_.call(holder, io::make_message(peer::LOCATE, request), limits::kCallTimeout, std::move(on_reply));
}

}  // namespace walrus::sealed
