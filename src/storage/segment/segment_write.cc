#include "storage/segment/segment_write.h"

#include <cstring>
#include <string_view>
#include <utility>

#include "base/limits.h"

namespace walrus::storage {
namespace {

constexpr std::uint64_t kBlock = limits::kDirectAlignment;
// Larger buffers, made for one very large batch, are not kept.
constexpr std::size_t kLargestKept = 2 * limits::kSegmentReadBytes;

/// The whole blocks in a range.
struct Body {
  std::uint64_t begin;
  std::uint64_t end;
};
Body body_of(std::uint64_t position, std::uint64_t bytes) {
  return {(position + kBlock - 1) / kBlock * kBlock, (position + bytes) / kBlock * kBlock};
}

void copy_joined(const std::vector<SharedBytes>& batches, char* to) {
  for (const SharedBytes& batch : batches) {
    std::memcpy(to, batch.data(), batch.size());
    to += batch.size();
  }
}

}  // namespace

AlignedBuffer WriteBuffers::take(std::size_t bytes) {
  AlignedBuffer buffer;
  if (!spare_.empty()) {
    buffer = std::move(spare_.back());
    spare_.pop_back();
  }
  buffer.reserve(bytes);
  taken_bytes_ += buffer.capacity();
  return buffer;
}

std::size_t WriteBuffers::memory_bytes() const {
  std::size_t bytes = taken_bytes_;
  for (const AlignedBuffer& buffer : spare_) bytes += buffer.capacity();
  return bytes;
}

void WriteBuffers::release(AlignedBuffer buffer) {
  taken_bytes_ -= buffer.capacity();
  if (buffer.capacity() == 0 || buffer.capacity() > kLargestKept) return;
  if (spare_.size() < limits::kSegmentFlushesInFlight) spare_.push_back(std::move(buffer));
}

std::uint64_t SegmentWrite::whole_blocks(std::uint64_t position, std::uint64_t bytes) {
  const Body body = body_of(position, bytes);
  return body.end > body.begin ? body.end - body.begin : 0;
}

void SegmentWrite::start(std::shared_ptr<WriteBuffers> buffers, Files files, std::uint64_t position,
                         std::vector<SharedBytes> batches, io::Done done) {
  const auto write =
      std::make_shared<SegmentWrite>(std::move(buffers), std::move(files), std::move(batches), std::move(done));
  if (write->files_.direct) {
    write_direct(write, position);
  } else {
    write_cached(write, position);
  }
}

SegmentWrite::SegmentWrite(std::shared_ptr<WriteBuffers> buffers, Files files, std::vector<SharedBytes> batches,
                           io::Done done)
    : spare_buffers_(std::move(buffers)),
      files_(std::move(files)),
      batches_(std::move(batches)),
      done_(std::move(done)) {}

/// A single batch is not copied. No write is larger than a piece of the disk's scheduler: the kernel would keep it in a
/// larger folio, which it can only write back as a whole.
void SegmentWrite::write_cached(const Ptr& self, std::uint64_t position) {
  if (self->batches_.size() > 1) {
    const std::size_t bytes = total_size(self->batches_);
    const auto joined = std::make_shared_for_overwrite<char[]>(bytes);
    copy_joined(self->batches_, joined.get());
    self->batches_ = {SharedBytes(joined, {joined.get(), bytes})};
  }
  const std::uint64_t piece = self->files_.queue.scheduler().piece_bytes(self->files_.disk_class);
  std::string_view rest = self->batches_.front().view();
  while (rest.size() > piece) {
    const std::size_t length = piece - position % piece;
    issue_cached(self, position, rest.substr(0, length));
    position += length;
    rest.remove_prefix(length);
  }
  issue_cached(self, position, rest);
}

/// Each byte has the same position within its block in the buffer as in the file.
void SegmentWrite::write_direct(const Ptr& self, std::uint64_t position) {
  const std::size_t bytes = total_size(self->batches_);
  const std::uint64_t first_block = position / kBlock * kBlock;
  self->buffer_ = self->spare_buffers_->take(static_cast<std::size_t>(position + bytes - first_block));
  copy_joined(self->batches_, self->buffer_.data() + (position - first_block));
  self->batches_.clear();

  const auto part = [&](std::uint64_t begin, std::uint64_t end) {
    return std::string_view(self->buffer_.data() + (begin - first_block), static_cast<std::size_t>(end - begin));
  };
  const Body body = body_of(position, bytes);
  const Files& files = self->files_;
  ++self->parts_;
  files.queue.write(files.disk_class, *files.direct, body.begin, part(body.begin, body.end),
                    [self](Status status) { self->part_done(std::move(status)); });
  if (position < body.begin) issue_cached(self, position, part(position, body.begin));
  const std::uint64_t end = position + bytes;
  if (body.end < end) issue_cached(self, body.end, part(body.end, end));
}

void SegmentWrite::issue_cached(const Ptr& self, std::uint64_t position, std::string_view bytes) {
  ++self->parts_;
  self->files_.cached->async_write(position, bytes, [self](Status status) { self->part_done(std::move(status)); });
}

/// Completions come after start() has returned, so no part is done before all are issued.
void SegmentWrite::part_done(Status status) {
  // A full disk is reported only when no part has failed for another reason.
  const bool worse = status_ || status_.error().code == ErrorCode::kDiskFull;
  if (!status && worse) status_ = std::move(status);
  if (--parts_ > 0) return;
  spare_buffers_->release(std::move(buffer_));
  std::exchange(done_, {})(std::move(status_));
}

}  // namespace walrus::storage
