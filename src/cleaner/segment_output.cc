#include "cleaner/segment_output.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "storage/copy_backlog.h"
#include "storage/record_batch.h"
#include "storage/segment/content_hash.h"

namespace walrus::cleaner {
namespace {

/// Batches that are appended in one turn bypass the WAL if they are this many bytes, and share a sync.
constexpr std::uint64_t kGatheredBytes = 2 * limits::kWalBypassBytes;
/// Bounds the time of that turn when the batches are small.
constexpr std::size_t kMaxGatheredBatches = 2'048;
constexpr auto kBusyStorePause = std::chrono::milliseconds(50);
constexpr int kMaxBusyStorePauses = 600;

}  // namespace

io::Flow<Status> SegmentOutput::append(storage::Batches batches) {
  for (SharedBytes& batch : batches) {
    bytes_ += batch.size();
    gathered_bytes_ += batch.size();
    gathered_.push_back(std::move(batch));
  }
  if (gathered_bytes_ < kGatheredBytes && gathered_.size() < kMaxGatheredBatches) co_return Status();
  co_return co_await write_gathered(storage::kCopyBacklogBytes);
}

io::Flow<Status> SegmentOutput::write_gathered(std::uint64_t max_backlog_bytes) {
  for (const SharedBytes& batch : gathered_) {
    for (int pauses = 0;; ++pauses) {
      const Status appended = append_now(batch);
      if (appended) break;
      if (appended.error().code != ErrorCode::kOverloaded || pauses == kMaxBusyStorePauses) co_return appended;
      co_await io::delay(context_.loop, kBusyStorePause);
    }
  }
  gathered_.clear();
  gathered_bytes_ = 0;
  WALRUS_CO_ASSIGN(storage::Segment * file, segment());
  co_await storage::await_backlog_below(context_.loop, *file, max_backlog_bytes);
  co_return Status();
}

Status SegmentOutput::append_now(const SharedBytes& batch) {
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
  WALRUS_ASSIGN(storage::Segment * file, segment());
  file->set_space_use(storage::SpaceUse::kCompaction);
  file->set_copied_by(io::DiskClass::kCleaning);
  WALRUS_TRY(file->append(batch));
  content_.end = header.end_offset();
  content_.hash = storage::extend_hash(content_.hash, header);
  latest_ms_ = std::max(latest_ms_, header.max_timestamp_ms);
  return {};
}

io::Flow<Status> SegmentOutput::complete() {
  WALRUS_CO_TRY(co_await write_gathered(storage::kLastCopyBacklogBytes));
  WALRUS_CO_ASSIGN(storage::Segment * file, segment());
  // A promise is durable only after all batches before it, under every fsync policy.
  WALRUS_CO_TRY(co_await io::completion<Status>([&](auto done) { file->promise(epoch_, std::move(done)); }));
  replication::SegmentVerifier verifier(context_.loop, context_.store, io::DiskClass::kCleaning, content_);
  WALRUS_CO_TRY(co_await verifier.verify());
  WALRUS_CO_ASSIGN(file, segment());
  file->seal();
  co_return Status();
}

}  // namespace walrus::cleaner
