#include "raft/snapshot_writer.h"

#include <chrono>
#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/limits.h"

namespace walrus::raft {
namespace {

constexpr auto kSnapshotStepPause = std::chrono::milliseconds(5);
/// Each write of this size is synced, so that a write of records never waits behind more data than this.
constexpr std::size_t kSnapshotWriteBytes = 4 * limits::kMiB;

}  // namespace

void SnapshotWriter::start(PendingSnapshot pending) {
  stored_.make_space_for_snapshot();
  snapshot_ = std::move(pending.snapshot);
  flow_.start(run(std::move(pending.next_step)));
}

io::Flow<> SnapshotWriter::run(SnapshotSteps next_step) {
  outcome_ = co_await write(std::move(next_step));
  notice_ = loop_.after(io::Duration(0), [this] { on_ended_(); });
}

io::Flow<Status> SnapshotWriter::write(SnapshotSteps next_step) {
  while (!next_step(snapshot_->data)) {
    if (snapshot_->data.size() >= kSnapshotWriteBytes) {
      WALRUS_CO_TRY(write_data());
      WALRUS_CO_TRY(co_await sync());
    }
    co_await io::delay(loop_, kSnapshotStepPause);
  }
  WALRUS_CO_TRY(write_data());
  const std::string head = encode_snapshot_head(*snapshot_, file_bytes_);
  std::string trailer;
  append_little(trailer, crc32c_combine(crc32c(head), crc_, file_bytes_));
  WALRUS_CO_TRY(file_->write(0, head));
  WALRUS_CO_TRY(file_->write(head.size() + file_bytes_, trailer));
  co_return co_await sync();
}

Status SnapshotWriter::write_data() {
  std::string& data = snapshot_->data;
  const bool is_large = file_bytes_ + data.size() >= kSnapshotWriteBytes;
  if (is_large &&
      disk_.free_bytes(stored_.directory()).value_or(UINT64_MAX) < data.size() + limits::kLastReserveBytes) {
    return fail(ErrorCode::kDiskFull, stored_.directory());
  }
  if (!file_) {
    WALRUS_ASSIGN(file_, disk_.open(unfinished_snapshot_path(stored_.directory(), snapshot_->index),
                                    {.mode = io::OpenOptions::Mode::kCreate}, &loop_));
    WALRUS_TRY(file_->truncate(0));
  }
  WALRUS_TRY(file_->write(encode_snapshot_head(*snapshot_, 0).size() + file_bytes_, data));
  file_bytes_ += data.size();
  crc_ = crc32c(data, crc_);
  data.clear();
  return {};
}

io::Flow<Status> SnapshotWriter::sync() {
  co_return co_await io::completion<Status>(
      [&](auto done) { file_->async_sync([file = file_, done](Status synced) { done(std::move(synced)); }); });
}

Status SnapshotWriter::commit() {
  const Status saved = *outcome_;
  if (saved) {
    file_.reset();
    stored_.queue_snapshot(*snapshot_, file_bytes_);
  }
  cancel();
  return saved;
}

void SnapshotWriter::cancel() {
  flow_.cancel();
  notice_.cancel();
  // If this fails, the next snapshot or start removes the file.
  if (std::exchange(file_, {})) (void)disk_.remove(unfinished_snapshot_path(stored_.directory(), snapshot_->index));
  snapshot_.reset();
  outcome_.reset();
  file_bytes_ = 0;
  crc_ = 0;
}

}  // namespace walrus::raft
