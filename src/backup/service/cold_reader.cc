#include "backup/service/cold_reader.h"

#include <algorithm>

#include "base/code_probe.h"
#include "storage/record_batch.h"
#include "storage/record_search.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kIndexShare = 8;
constexpr std::size_t kMaxWindowBlocks = 16;
constexpr std::size_t kMaxWindows = 4'096;

/// Turns every error into kUnavailable. kCorrupt would let some readers skip the segment, although the bucket may be
/// repaired.
template <class T>
Result<T> retriable(Result<T> result) {
  return result ? std::move(result) : fail(ErrorCode::kUnavailable, result.error().detail);
}

}  // namespace

ColdReader::ColdReader(const Context& context, storage::DecompressionBudget& budget, ReportFailedRead failed_read)
    : context_(context),
      budget_(budget),
      failed_read_(std::move(failed_read)),
      indexes_(context, context.options.cache_bytes / kIndexShare),
      blocks_(context, context.options.cache_bytes / kIndexShare * (kIndexShare - 1)) {}

void ColdReader::load_index(const metadata::SegmentInfo& segment, IndexDone done) {
  const auto extent = Extent::index_of(*segment.upload);
  indexes_.get(extent, [done = std::move(done)](const Result<SharedBytes>& bytes) mutable {
    if (!bytes) return done(fail(bytes.error()));
    done(UploadIndex(*bytes));
  });
}

void ColdReader::load_block(const metadata::SegmentInfo& segment, Offset from, BlockDone done) {
  load_index(segment, [this, segment, from, done = std::move(done)](const Result<UploadIndex>& index) mutable {
    if (!index) return done(fail(index.error()));
    const std::size_t i = index->find(from);
    if (i == index->size()) return done(fail(ErrorCode::kUnavailable, "the index in the bucket lacks the offset"));
    code_probe<"a cleaned segment is read from the bucket">(segment.cleaned());
    code_probe<"a segment that has holders is read from the bucket">(!segment.remote());
    Loaded block{.index = Extent::index_of(*segment.upload),
                 .extent = (*index)[i].extent(*segment.upload),
                 .base = i > 0 ? (*index)[i - 1].end : segment.base,
                 .end = std::min((*index)[i].end, segment.end)};
    cache_of(block.extent).get(block.extent, [block, done = std::move(done)](const Result<SharedBytes>& bytes) mutable {
      if (!bytes) return done(fail(bytes.error()));
      block.bytes = *bytes;
      done(block);
    });
  });
}

bool ColdReader::must_wait(const metadata::SegmentInfo& segment, Offset from, io::Task ended) {
  const auto other_is_done = std::make_shared<bool>(false);
  load_block(segment, from, [other_is_done, ended = std::move(ended)](const Result<Loaded>&) mutable {
    if (std::exchange(*other_is_done, true)) ended();
  });
  return !std::exchange(*other_is_done, true);
}

void ColdReader::read(PartitionId partition, const metadata::SegmentInfo& segment, Offset from, std::size_t max_bytes,
                      storage::BatchesDone done) {
  load_block(
      segment, from,
      [this, partition, id = segment.id, from, max_bytes, done = std::move(done)](const Result<Loaded>& block) mutable {
        if (!block) failed_read_({partition, id}, from);
        done(block ? retriable(take(partition, *block, from, max_bytes)) : fail(block.error()));
      });
}

Result<storage::Batches> ColdReader::take(PartitionId partition, const Loaded& block, Offset from,
                                          std::size_t max_bytes) {
  indexes_.release(block.index);  // not earlier: a reader that did not wait finds its block only through the index
  WALRUS_ASSIGN(storage::Batches batches, batches_in(block.bytes, from, block.end, max_bytes));
  if (storage::parse_batch_header(batches.back().view())->end_offset() >= block.end) {
    cache_of(block.extent).release(block.extent);
    read_ahead(partition, block);
  }
  // A small response must not keep a whole block in memory after the cache has dropped it.
  const std::string_view taken(batches.front().view().begin(), batches.back().view().end());
  if (2 * taken.size() >= block.bytes.size()) return batches;
  return batches_in(SharedBytes::copy_of(taken), from, block.end, max_bytes);
}

void ColdReader::read_ahead(PartitionId id, const Loaded& finished) {
  if (windows_.size() >= kMaxWindows) windows_.clear();
  const auto before = windows_.extract({id, finished.base});
  std::size_t& window = windows_[{id, finished.end}];
  window = std::clamp(before ? 2 * before.mapped() : window, std::size_t{2}, kMaxWindowBlocks);
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(id);
  Offset next = finished.end;
  for (std::size_t left = window; partition && left > 0; --left) {
    const metadata::SegmentInfo* const segment = partition->segment_at(next);
    if (segment == nullptr || !segment->remote()) return;
    const auto extent = Extent::index_of(*segment->upload);
    if (!indexes_.prefetch(extent)) return;
    const auto bytes = indexes_.peek(extent);
    indexes_.release(extent);
    const UploadIndex index(bytes && *bytes ? **bytes : SharedBytes());
    const std::size_t i = index.find(next);
    if (i < index.size() && !blocks_.prefetch(index[i].extent(*segment->upload))) return;
    next = i < index.size() ? std::min(index[i].end, segment->end) : segment->end;
  }
}

void ColdReader::find_time(const metadata::SegmentInfo& segment, std::int64_t timestamp_ms, storage::OffsetDone done) {
  load_index(segment, [this, segment, timestamp_ms, done = std::move(done)](const Result<UploadIndex>& index) mutable {
    if (!index) return done(fail(index.error()));
    Offset from = segment.base;
    for (std::size_t i = 0; i < index->size() && (*index)[i].latest_ms < timestamp_ms; ++i) from = (*index)[i].end;
    if (from >= segment.end) return done(segment.end);
    load_block(segment, from, [this, timestamp_ms, done = std::move(done)](const Result<Loaded>& block) mutable {
      done(block ? retriable(find_in(*block, timestamp_ms)) : fail(block.error()));
    });
  });
}

io::Flow<Result<SharedBytes>> ColdReader::read_producers(std::shared_ptr<const metadata::Upload> upload) {
  auto bytes = co_await download(context_.bucket, Extent::producers_of(*upload));
  if (bytes) context_.counters.downloaded_bytes += bytes->size();
  if (!bytes && is_damage(bytes.error())) co_return fail(ErrorCode::kCorrupt, bytes.error().detail);
  co_return retriable(std::move(bytes));
}

Result<Offset> ColdReader::find_in(const Loaded& block, std::int64_t timestamp_ms) {
  cache_of(block.extent).release(block.extent);
  indexes_.release(block.index);
  WALRUS_ASSIGN(const auto batches, batches_in(block.bytes, block.base, block.end, SIZE_MAX));
  for (const SharedBytes& batch : batches) {
    WALRUS_ASSIGN(const auto header, storage::parse_batch_header(batch.view()));
    if (header.max_timestamp_ms >= timestamp_ms) {
      return storage::find_in_batch(batch, timestamp_ms, header.base_offset, budget_);
    }
  }
  return block.end;
}

}  // namespace walrus::backup
