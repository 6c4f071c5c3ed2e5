#include "cleaner/segment_output.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "storage/record_batch.h"
#include "storage/segment/content_hash.h"

namespace walrus::cleaner {
namespace {

constexpr std::uint64_t kMaxUnsyncedBytes = 256 * limits::kKiB;
constexpr auto kBusyStorePause = std::chrono::milliseconds(50);
constexpr int kMaxBusyStorePauses = 600;

}  // namespace

io::Flow<Status> SegmentOutput::append(storage::Batches batches) {
  for (const SharedBytes& batch : batches) {
    for (int pauses = 0;; ++pauses) {
      const Status appended = append_now(batch);
      if (appended) break;
      if (appended.error().code != ErrorCode::kOverloaded || pauses == kMaxBusyStorePauses) co_return appended;
      co_await io::delay(context_.loop, kBusyStorePause);
    }
  }
  if (bytes_ - synced_bytes_ < kMaxUnsyncedBytes) co_return Status();
  co_return co_await sync();
}

Status SegmentOutput::append_now(const SharedBytes& batch) {
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
  WALRUS_ASSIGN(storage::Segment * file, segment());
  file->set_space_use(storage::SpaceUse::kCompaction);
  WALRUS_TRY(file->append(batch));
  content_.end = header.end_offset();
  content_.hash = storage::extend_hash(content_.hash, header);
  bytes_ += header.size;
  latest_ms_ = std::max(latest_ms_, header.max_timestamp_ms);
  return {};
}

/// A promise is durable only after all batches before it, under every fsync policy.
io::Flow<Status> SegmentOutput::sync() {
  WALRUS_CO_ASSIGN(storage::Segment * file, segment());
  synced_bytes_ = bytes_;
  co_return co_await io::completion<Status>([&](auto done) { file->promise(epoch_, std::move(done)); });
}

io::Flow<Status> SegmentOutput::complete() {
  WALRUS_CO_TRY(co_await sync());
  io::RateLimit unlimited(0);
  replication::SegmentVerifier verifier(context_.loop, context_.store, unlimited, content_);
  WALRUS_CO_TRY(co_await verifier.verify());
  WALRUS_CO_ASSIGN(storage::Segment * file, segment());
  file->seal();
  co_return Status();
}

}  // namespace walrus::cleaner
