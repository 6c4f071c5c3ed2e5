#include "storage/segment/page_writer.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "storage/segment/segment_file.h"
#include "storage/segment/segment_write.h"

namespace walrus::storage {
namespace {

/// Fewer dirty bytes are not worth an operation of the disk, and wait in the page cache for more.
constexpr std::uint64_t kWriteBackBytes = 16 * limits::kKiB;
/// Replaces kWriteBackBytes while the flusher is behind, which may be for lack of operations.
constexpr std::uint64_t kUrgentWriteBackBytes = 128 * limits::kKiB;

}  // namespace

Status PageWriter::open_direct() {
  if (direct_) return {};
  const io::OpenOptions options{.mode = io::OpenOptions::Mode::kReadWrite, .direct = true};
  WALRUS_ASSIGN(direct_, context_.files.open_again(path_, options));
  return {};
}

/// A direct write spares the processor, and leaves the page cache to what consumers will ask for. But it would make the
/// disk write a small run's first and last block apart.
bool PageWriter::writes_direct(std::uint64_t position, std::uint64_t bytes, bool is_run) const {
  const std::uint64_t whole_blocks = SegmentWrite::whole_blocks(position, bytes);
  if (whole_blocks == 0 || whole_blocks < context_.options.segment_direct_bytes) return false;
  if (is_copy()) return true;
  return !has_readers_ && !(is_run && bytes < context_.options.wal_bypass_bytes);
}

void PageWriter::write(std::shared_ptr<io::File> file, std::uint64_t position, std::vector<SharedBytes> batches,
                       bool is_run, io::Done done) {
  const std::uint64_t bytes = total_size(batches);
  const bool wants_direct = writes_direct(position, bytes, is_run);
  if (Status opened = wants_direct ? open_direct() : Status(); !opened) {
    return context_.loop.post([this, opened = std::move(opened), done = std::move(done)]() mutable {
      if (!context_.gone) done(std::move(opened));
    });
  }
  const bool direct = wants_direct && direct_;
  auto on_written = [this, position, bytes, direct, is_run, done = std::move(done)](Status status) mutable {
    if (context_.gone) return;
    if (status && direct) dirty_pages_.on_direct_write();
    if (status && !direct) dirty_pages_.on_cached_write(bytes);
    if (!status || direct || is_run) return done(std::move(status));
    write_back(position + bytes, std::move(done));
  };
  SegmentWrite::start(context_.buffers, {context_.queue, class_, std::move(file), direct ? direct_ : nullptr}, position,
                      std::move(batches), std::move(on_written));
}

/// Hands the dirty pages before position `end` to the disk, in the scheduler's turns. Otherwise a sync, or the kernel's
/// timer, would write those of all files at once. An error is left for the sync to report, which is why this does not
/// use the sync's handle.
void PageWriter::write_back(std::uint64_t end, io::Done done) {
  const std::uint64_t worth = context_.queue.is_flush_urgent() ? kUrgentWriteBackBytes : kWriteBackBytes;
  if (dirty_pages_.at_end() < worth || context_.files.at_limit() || !open_direct() || !direct_) return done({});
  const std::uint64_t dirty_from = end - std::min(end, dirty_pages_.take_for_write_back());
  const std::uint64_t from = dirty_from / limits::kDirectAlignment * limits::kDirectAlignment;
  context_.queue.write_back(class_, *direct_, from, end - from,
                            [file = direct_, done = std::move(done)](const Status&) mutable { done({}); });
}

void PageWriter::sync(io::File& file, io::Done done) {
  context_.queue.sync(class_, file, dirty_pages_.take_for_sync(), std::move(done));
}

}  // namespace walrus::storage
