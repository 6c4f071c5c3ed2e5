#include "controller/disk_watch.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "storage/layout.h"

namespace walrus::controller {
namespace {

constexpr std::size_t kProbeBytes = 256 * limits::kKiB;
/// Without a tick for this long, the process was frozen.
constexpr auto kFreeze = std::chrono::seconds(2);
constinit char probe_bytes[kProbeBytes] = {};

bool lacks_space(const Status& status) { return !status && status.error().code == ErrorCode::kDiskFull; }

}  // namespace

void DiskWatch::stop() {
  store_ = nullptr;
  watch_.cancel();
}

void DiskWatch::on_error(const Error& error) {
  if (store_ == nullptr) return;
  if (error.code != ErrorCode::kDiskFull) shard_.fails = true;
  if (!watch_.in_flight()) watch_.start(watch());
  if (status_ || lacks_space(status_) != (error.code == ErrorCode::kDiskFull)) set_status(fail(error));
}

io::TimePoint DiskWatch::running_since() const {
  const io::TimePoint now = shard_.loop.now();
  return now - ticked_at_ >= kFreeze ? now : running_since_;
}

void DiskWatch::tick() {
  running_since_ = running_since();
  ticked_at_ = shard_.loop.now();
}

void DiskWatch::report(Problems& problems) const {
  if (store_ == nullptr) return;
  const auto add = [&problems](const std::string& cause) {
    problems.add({ProblemKind::kDiskFailing, cause,
                  "Check the disk and the kernel's log. The node goes on by itself when writes succeed again."});
  };
  if (!status_ && !lacks_space(status_)) add("its disk refuses writes: " + status_.error().detail);
  const auto since = store_->writing_since();
  const bool hangs = since && shard_.loop.now() - std::max(*since, running_since()) >= kProblemAfter;
  if (hangs && status_) add("a write to its disk hangs");
}

void DiskWatch::set_status(Status status) {
  if (lacks_space(status) != lacks_space(status_)) shard_.volume.note_refusal(lacks_space(status));
  if (!status && !lacks_space(status)) {
    shard_.fails = true;
    status = fail(ErrorCode::kIo, status.error().detail);
  }
  status_ = std::move(status);
  // Without space the volume refuses records, and markers and failovers go on as far as they can.
  store_->refuse_appends(lacks_space(status_) ? Status() : status_);
}

io::Flow<> DiskWatch::watch() {
  for (io::Duration pause{0};; pause = limits::kStorageRetryInterval) {
    co_await io::delay(shard_.loop, pause);
    Status works = store_->retry_writes();
    for (const std::string& path : storage::layout::probe_files(shard_.directory, shard_.number)) {
      if (works) works = co_await probe(path);
    }
    set_status(works);
    if (works) break;
  }
  code_probe<"a disk works again after an error">();
  log::info("shard {}: the disk takes writes again", shard_.number);
}

io::Flow<Status> DiskWatch::probe(std::string path) {
  auto opened = shard_.disk.open(path, {.mode = io::OpenOptions::Mode::kCreate}, &shard_.loop);
  if (!opened) co_return fail(opened.error());
  // The callbacks share ownership of the file, which has to outlive its operations.
  const std::shared_ptr<io::File> file = std::move(*opened);
  Status status = co_await io::completion<Status>([&](auto done) {
    file->async_write(0, std::string_view(probe_bytes, kProbeBytes),
                      [file, done](Status ended) { done(std::move(ended)); });
  });
  if (status) {
    status = co_await io::completion<Status>(
        [&](auto done) { file->async_sync([file, done](Status ended) { done(std::move(ended)); }); });
  }
  const Status removed = shard_.disk.remove(path);
  if (status) status = removed;
  co_return status ? shard_.disk.sync_directory(path.substr(0, path.rfind('/'))) : status;
}

}  // namespace walrus::controller
