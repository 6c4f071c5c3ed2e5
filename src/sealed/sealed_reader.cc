#include "sealed/sealed_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/limits.h"
#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "replication/segment_verifier.h"
#include "sealed/segment_sources.h"
#include "storage/record_search.h"
#include "storage/transaction_batch.h"

namespace walrus::sealed {
namespace {

/// Each request type has a function for each kind of source: the local store, the bucket and another node.
struct ReadRequest {
  using Value = storage::Batches;
  using Done = storage::BatchesDone;
  static constexpr auto kMessageType = peer::FETCH;
  Offset from;
  std::size_t max_bytes;
  io::DiskClass disk_class = io::DiskClass::kReads;

  void to_store(SealedReader& reader, PartitionId partition, const metadata::SegmentInfo& segment, Done done) const {
    reader.read_local(partition, segment, from, max_bytes, std::move(done), {.disk_class = disk_class});
  }
  void to_bucket(ColdSource& cold, PartitionId partition, const metadata::SegmentInfo& segment, Done done) const {
    cold.read(partition, segment, from, max_bytes, std::move(done));
  }
  peer::Fetch to_peer() const {
    peer::Fetch fetch;
    fetch.set_from(from.value());
    fetch.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
    fetch.set_background(disk_class != io::DiskClass::kReads);
    return fetch;
  }
  static std::optional<Value> from_peer(const io::Message& reply) {
    auto batches = replication::split_batches(reply.body);
    return batches && !batches->empty() ? std::optional(*std::move(batches)) : std::nullopt;
  }
};

struct TimeRequest {
  using Value = Offset;
  using Done = storage::OffsetDone;
  static constexpr auto kMessageType = peer::LOCATE;
  std::int64_t timestamp_ms;

  void to_store(SealedReader& reader, PartitionId partition, const metadata::SegmentInfo& segment, Done done) const {
    reader.find_time_local(partition, segment, timestamp_ms, std::move(done));
  }
  void to_bucket(ColdSource& cold, PartitionId, const metadata::SegmentInfo& segment, Done done) const {
    cold.find_time(segment, timestamp_ms, std::move(done));
  }
  peer::Locate to_peer() const {
    peer::Locate locate;
    locate.set_timestamp_ms(timestamp_ms);
    return locate;
  }
  static std::optional<Value> from_peer(const io::Message& reply) {
    const auto header = io::parse_header<peer::LocateReply>(reply, peer::LOCATE_REPLY);
    return header ? std::optional(Offset(header->offset())) : std::nullopt;
  }
};

std::unexpected<Error> no_holder() { return fail(ErrorCode::kUnavailable, "no node that holds the segment answers"); }

}  // namespace

template <class Request>
struct SealedReader::Attempt {
  Request request;
  PartitionId partition;
  metadata::SegmentInfo segment;
  Sources sources;
  typename Request::Done done;
  std::size_t next = 0;
  bool all_damaged = true;  // true of all sources asked so far; another holder may have an intact replica
};

template <class Request>
void SealedReader::ask_sources(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                               Request request, typename Request::Done done) {
  if (segment.lost()) {
    return done(fail(ErrorCode::kCorrupt, fmt::format("topic {} segment {} is lost: the disks of all that held it are "
                                                      "gone",
                                                      partition.name, segment.id)));
  }
  Sources sources = segment.sealed() ? sources_of(*metadata_.view(), segment, self_, cold_ != nullptr)
                                     : Sources{Source{Source::kOtherRack, segment.leader}};
  if (sources.empty()) return done(no_holder());
  ask_next(std::make_unique<Attempt<Request>>(request, partition.id, segment, std::move(sources), std::move(done)));
}

/// The store and the bucket fail with their own error if they are the last source.
template <class Request>
void SealedReader::ask_next(std::unique_ptr<Attempt<Request>> attempt) {
  const Source source = attempt->sources[attempt->next++];
  const Attempt<Request>& asked = *attempt;  // valid until `ended` runs
  auto ended = [this, attempt = std::move(attempt)](Result<typename Request::Value> result) mutable {
    if (result) return attempt->done(std::move(result));
    attempt->all_damaged &= result.error().code == ErrorCode::kCorrupt;
    if (attempt->next < attempt->sources.size()) return ask_next(std::move(attempt));
    const Source::Place last = attempt->sources.back().place;
    if (last == Source::kThisNode || last == Source::kBucket) return attempt->done(std::move(result));
    attempt->done(attempt->all_damaged ? fail(ErrorCode::kCorrupt, "every copy is damaged there") : no_holder());
  };
  if (source.place == Source::kThisNode) {
    return asked.request.to_store(*this, asked.partition, asked.segment, std::move(ended));
  }
  if (source.place == Source::kBucket) {
    if (cold_ != nullptr) return asked.request.to_bucket(*cold_, asked.partition, asked.segment, std::move(ended));
    return ended(fail(ErrorCode::kUnavailable, "the records are in the bucket, and this node has no --bucket"));
  }
  auto header = asked.request.to_peer();
  header.set_topic_id(asked.partition.value());
  header.set_segment_id(asked.segment.id.value());
  header.set_version(metadata_.view()->version());
  transport_.call(source.node, io::make_message(Request::kMessageType, header), limits::kCallTimeout,
                  [ended = std::move(ended)](const Result<io::Message>& reply) mutable {
                    if (!reply) return ended(fail(reply.error()));
                    auto value = Request::from_peer(*reply);
                    if (!value) return ended(no_holder());
                    ended(*std::move(value));
                  });
}

bool SealedReader::is_cold(const metadata::SegmentInfo& segment) const {
  if (!segment.upload) return false;
  const Sources sources = sources_of(*metadata_.view(), segment, self_, cold_ != nullptr);
  return !sources.empty() && sources.front().place == Source::kBucket;
}

void SealedReader::read_sealed(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                               Offset from, std::size_t max_bytes, storage::BatchesDone done,
                               io::DiskClass disk_class) {
  ask_sources(partition, segment, ReadRequest{from, max_bytes, disk_class}, std::move(done));
}

Result<storage::Segment*> SealedReader::open_local(PartitionId partition, const metadata::SegmentInfo& segment,
                                                   Offset from) {
  if (!segment.has_replica(self_)) return fail(ErrorCode::kNotFound, "this node holds no replica of the segment");
  const storage::SegmentKey key{partition, segment.id};
  // The caller may have an earlier view. Files that were deleted since then are not damaged.
  const metadata::PartitionPtr now = metadata_.view()->find_partition(partition);
  if (now && now->has_left_nodes(segment.id)) {
    return fail(ErrorCode::kUnavailable, "the segment was cleaned or trimmed meanwhile");
  }
  if (differs_(key)) {
    return fail(ErrorCode::kCorrupt, fmt::format("topic {} segment {}: {}", now ? now->name : "(deleted)", segment.id,
                                                 replication::kOtherContent));
  }
  WALRUS_ASSIGN(storage::Segment * opened, store_.open_segment(key, segment.base));
  if (opened->end() >= segment.end) return opened;
  damaged_(key);
  // What is left of a short file is read, since the other replicas may be damaged there.
  if (from < opened->end() || opened->damaged()) return opened;
  return fail(ErrorCode::kCorrupt, fmt::format("topic {} segment {}: the file here ends at {}, not at {}",
                                               now ? now->name : "(deleted)", segment.id, opened->end(), segment.end));
}

void SealedReader::read_local(PartitionId partition, const metadata::SegmentInfo& segment, Offset from,
                              std::size_t max_bytes, storage::BatchesDone done, storage::ReadPurpose purpose) {
  auto opened = open_local(partition, segment, from);
  if (!opened) return done(fail(opened.error()));
  const Offset end = (*opened)->damaged() ? segment.end : std::min(segment.end, (*opened)->end());
  (*opened)->read_for(purpose, from, end, max_bytes, std::move(done));
}

void SealedReader::find_past_damage(PartitionId partition, const metadata::SegmentInfo& segment, Offset damaged,
                                    std::move_only_function<void(Result<storage::OffsetPosition>)> done) {
  if (!segment.sealed() || damaged < segment.base || damaged >= segment.end) {
    return done(fail(ErrorCode::kOffsetOutOfRange, "no sealed segment has that offset"));
  }
  auto on_found = [end = storage::OffsetPosition{segment.end, segment.bytes},
                   done = std::move(done)](Result<std::optional<storage::OffsetPosition>> found) mutable {
    if (!found && !storage::is_fault_of_file(found.error())) return done(fail(found.error()));
    const auto boundary = found.value_or(std::nullopt);
    done(boundary && boundary->offset < end.offset ? *boundary : end);
  };
  const auto opened = open_local(partition, segment, damaged);
  if (!opened) return on_found(fail(opened.error()));
  (*opened)->find_past_damage(damaged, std::move(on_found));
}

void SealedReader::read_committed(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                                  Offset from, std::size_t max_bytes, storage::BatchesDone done,
                                  io::DiskClass disk_class) {
  read_sealed(
      partition, segment, from, max_bytes,
      [this, id = partition.id, done = std::move(done)](Result<storage::Batches> batches) mutable {
        empty_aborted(id, std::move(batches), 0, std::move(done));
      },
      disk_class);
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
  const metadata::SegmentInfo& segment = *partition.segment_at(offset);
  if (segment.sealed() || segment.leader != self_) {
    return ask_sources(partition, segment, ReadRequest{.from = offset, .max_bytes = 1}, std::move(done));
  }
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
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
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
  ask_sources(partition, segment, TimeRequest{timestamp_ms}, std::move(done));
}

void SealedReader::find_time_local(PartitionId partition, const metadata::SegmentInfo& segment,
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

}  // namespace walrus::sealed
