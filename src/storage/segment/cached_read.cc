#include "storage/segment/cached_read.h"

#include <algorithm>
#include <utility>

#include "storage/direct_read.h"
#include "storage/segment/segment_read.h"

namespace walrus::storage {
namespace {

/// Empty unless the bytes are exactly the undamaged batches of the range.
std::vector<ReadCache::Batch> checked_batches(SharedBytes bytes, const ChunkRange& range) {
  std::vector<ReadCache::Batch> batches;
  Offset next = range.begin.offset;
  while (!bytes.empty()) {
    const auto header = parse_batch_header(bytes.view());
    if (!header || header->base_offset != next || !check_batch(bytes.view().substr(0, header->size))) return {};
    next = header->end_offset();
    batches.push_back({header->base_offset, next, bytes.slice(0, header->size)});
    bytes = bytes.slice(header->size);
  }
  if (next != range.end.offset) batches.clear();
  return batches;
}

}  // namespace

void CachedRead::start(std::shared_ptr<SegmentFile> segment, io::DiskClass disk_class, Offset from, Offset limit,
                       std::size_t max_bytes, BatchesDone done) {
  SegmentContext& context = *segment->context_;
  const auto first = context.options.read_cache_bytes > 0 ? segment->index_.chunk_with(from) : std::nullopt;
  const bool cached = first && context.read_cache.find({segment->content_id_, first->begin.position}) != nullptr;
  if (!first || (!cached && max_bytes < segment->index_.chunk_bytes())) {
    return std::make_shared<SegmentRead>(std::move(segment), disk_class, from, limit, max_bytes, std::move(done))
        ->start();
  }
  const bool in_order = cached || segment->locate(from).offset == from;
  const auto read =
      std::make_shared<CachedRead>(std::move(segment), disk_class, from, limit, max_bytes, std::move(done));
  read->chunks_ = read->request_chunks(false);
  if (in_order) context.read_cache.defer([read] { read->request_chunks(true); });
  if (read->chunks_.empty()) return read->finish_when_loaded();
  context.loop.post([read] { read->finish_when_loaded(); });
}

CachedRead::CachedRead(std::shared_ptr<SegmentFile> segment, io::DiskClass disk_class, Offset from, Offset limit,
                       std::size_t max_bytes, BatchesDone done)
    : segment_(std::move(segment)),
      context_(*segment_->context_),
      class_(disk_class),
      content_id_(segment_->content_id_),
      from_(from),
      limit_(limit),
      max_bytes_(std::min(max_bytes, limits::kSegmentReadBytes)),
      done_(std::move(done)) {}

/// Finds or begins to load the chunks of this read; with `ahead`, also the chunks of the next read.
std::vector<ReadCache::ChunkPtr> CachedRead::request_chunks(bool ahead) {
  std::vector<ReadCache::ChunkPtr> chunks;
  if (content_id_ != segment_->content_id_) return chunks;
  const SegmentIndex& index = segment_->index_;
  const std::uint64_t end =
      segment_->locate(from_).position + max_bytes_ + (ahead ? limits::kSegmentReadAheadBytes : 0);
  FileCache::FilePtr file;
  for (auto range = index.chunk_with(from_); range && range->begin.position < end && range->begin.offset < limit_;
       range = index.chunk_with(range->end.offset)) {
    ReadCache::ChunkPtr chunk = context_.read_cache.find({content_id_, range->begin.position});
    if (!chunk) chunk = load(*range, ahead, file);
    if (!chunk) break;
    chunks.push_back(std::move(chunk));
  }
  return chunks;
}

/// Opens `file` if it is null. Returns null if the chunk cannot be loaded now.
ReadCache::ChunkPtr CachedRead::load(const ChunkRange& range, bool ahead, FileCache::FilePtr& file) {
  ReadCache& cache = context_.read_cache;
  if (!file) {
    if (context_.files.at_limit()) return nullptr;
    const io::OpenOptions options{.direct = context_.queue.is_disk_fast(), .no_read_ahead = true};
    auto opened = context_.files.open_again(segment_->data_path_, options);
    if (!opened || !*opened) return nullptr;
    file = *std::move(opened);
  }
  ReadCache::ChunkPtr chunk =
      cache.add({content_id_, range.begin.position}, range.end.position - range.begin.position, ahead);
  if (!chunk) return nullptr;
  auto on_read = [context = segment_->context_, chunk, range](const Result<SharedBytes>& read) {
    if (context->gone) return;
    if (read && read->size() == chunk->bytes) chunk->batches = checked_batches(*read, range);
    chunk->loading = false;
    for (io::Task& waiter : std::exchange(chunk->waiters, {})) waiter();
  };
  read_direct(context_.queue, class_, file, range.begin.position, chunk->bytes, std::move(on_read));
  return chunk;
}

void CachedRead::finish_when_loaded() {
  if (context_.gone) return;
  if (const auto chunk = std::ranges::find_if(chunks_, &ReadCache::Chunk::loading); chunk != chunks_.end()) {
    (*chunk)->waiters.emplace_back([self = shared_from_this()] { self->finish_when_loaded(); });
    return;
  }
  Batches batches = content_id_ == segment_->content_id_ ? collect() : Batches();
  chunks_.clear();
  if (!batches.empty()) return std::exchange(done_, {})(std::move(batches));
  std::make_shared<SegmentRead>(segment_, class_, from_, limit_, max_bytes_, std::move(done_))->start();
}

Batches CachedRead::collect() {
  Batches batches;
  std::size_t bytes = 0;
  std::size_t chunk_bytes = 0;
  OffsetPosition end;
  for (const ReadCache::ChunkPtr& chunk : chunks_) {
    auto batch = std::ranges::upper_bound(chunk->batches, from_, {}, &ReadCache::Batch::end);
    const std::size_t before = bytes;
    for (; batch != chunk->batches.end() && batch->base < limit_; ++batch) {
      if (bytes > 0 && bytes + batch->bytes.size() > max_bytes_) break;
      batches.push_back(batch->bytes);
      bytes += batch->bytes.size();
      const auto in_chunk = static_cast<std::size_t>(batch->bytes.data() - chunk->batches.front().bytes.data());
      end = {batch->end, chunk->key.second + in_chunk + batch->bytes.size()};
    }
    if (bytes == before) break;
    chunk_bytes += chunk->bytes;
    if (batch != chunk->batches.end()) break;
    chunk->reserved_until = {};
  }
  if (bytes > 0) segment_->read_ends_.add(end);
  // A batch keeps its whole chunk in memory, and the budgets for responses count only the batch.
  if (2 * bytes < chunk_bytes) {
    for (SharedBytes& batch : batches) batch = SharedBytes::copy_of(batch.view());
  }
  return batches;
}

}  // namespace walrus::storage
