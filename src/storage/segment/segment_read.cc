#include "storage/segment/segment_read.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "storage/direct_read.h"
#include "storage/segment/damaged_file.h"

namespace walrus::storage {
namespace {

/// In intervals of the index. A smaller read brings the rest of a piece of the disk's scheduler with it.
constexpr std::size_t kIntervalsOfALargeRead = 4;
constexpr int kMaxSurveysOfARead = 2;

/// The bytes from `position` to the end of the sector in which `size` of them end.
std::size_t up_to_sector_end(std::uint64_t position, std::size_t size) {
  constexpr std::uint64_t kSector = limits::kDirectAlignment;
  return static_cast<std::size_t>((position + size + kSector - 1) / kSector * kSector - position);
}

}  // namespace

SegmentRead::SegmentRead(std::shared_ptr<SegmentFile> segment, io::DiskClass disk_class, Offset from, Offset limit,
                         std::size_t max_bytes, BatchesDone done)
    : segment_(std::move(segment)),
      class_(disk_class),
      from_(from),
      limit_(limit),
      max_bytes_(max_bytes),
      done_(std::move(done)) {}

void SegmentRead::start_uncached() {
  uncached_ = true;
  if (segment_->index_loaded_) return start();
  segment_->load_index(class_, [self = shared_from_this()] { self->start(); });
}

void SegmentRead::start() {
  if (!run_ && from_ >= segment_->written_.offset && segment_->ends_at_damage_) {
    return ask_survey(
        {ErrorCode::kCorrupt, fmt::format("{}: no intact batch has offset {}", segment_->data_path_, from_)});
  }
  ReadBudget& files = segment_->context_->read_files;
  if (files.try_reserve(class_, 1)) return open_and_read();
  // Posted, since a read that fails at once would begin the next from within its own call.
  files.wait(1, [self = shared_from_this()] {
    self->segment_->context_->loop.post([self] {
      if (!self->segment_->context_->gone) self->open_and_read();
    });
  });
}

void SegmentRead::open_and_read() {
  SegmentContext& context = *segment_->context_;
  const std::string& path = segment_->data_path_;
  auto file = uncached_ ? Result<FileCache::FilePtr>(context.disk.open(path, {.direct = true}, &context.loop))
                        : context.files.open(path);
  const bool is_missing = !file && file.error().code == ErrorCode::kNotFound && !segment_->failed();
  if (is_missing) return finish(fail(ErrorCode::kCorrupt, segment_->missing_file().detail));
  if (!file) return finish(fail(file.error()));
  file_ = std::move(*file);
  location_ = run_ ? segment_->read_ends_.nearest(from_, run_->begin) : segment_->locate(from_);
  written_ = segment_->written_.position;
  end_ = run_ && segment_->ends_at_damage_ ? std::max(written_, run_->end.position) : written_;
  if (location_.position >= end_) return finish(damaged("the file ends before its last offset"));
  // Unless the read begins at a known batch, its first batch is somewhere in the next interval of the index.
  sequential_ = location_.offset == from_;
  const std::size_t walk = sequential_ ? 0 : segment_->context_->options.index_interval_bytes;
  read_piece(walk + max_bytes_);
}

void SegmentRead::read_piece(std::size_t size) {
  constexpr std::size_t kMin = 4 * limits::kKiB;
  WALRUS_ASSERT(location_.position < end_);
  size = std::max(needed_, std::clamp(size, kMin, limits::kSegmentReadBytes));
  if (by_sectors_) size = up_to_sector_end(location_.position, std::max<std::size_t>(needed_, 1));
  size = static_cast<std::size_t>(std::min<std::uint64_t>(size, end_ - location_.position));
  auto* const waiters = segment_->context_->read_ahead.waiters_for({file_.get(), class_, location_.position, size});
  if (waiters == nullptr) return reserve_piece(size);
  waiters->emplace_back([self = shared_from_this(), size] {
    if (!self->segment_->context_->gone) self->reserve_piece(size);
  });
}

void SegmentRead::reserve_piece(std::size_t size) {
  ReadBudget& buffers = segment_->context_->read_buffers;
  if (buffers.try_reserve(class_, size)) return queue_piece(size);
  buffers.wait(size, [self = shared_from_this(), size] { self->queue_piece(size); });
}

void SegmentRead::queue_piece(std::size_t size) {
  auto on_read = [self = shared_from_this(), size](const Result<SharedBytes>& read) { self->on_piece(read, size); };
  io::DiskQueue& queue = segment_->context_->queue;
  if (uncached_) return read_direct(queue, class_, file_, location_.position, size, std::move(on_read));
  auto memory = std::make_shared_for_overwrite<char[]>(size);
  char* into = memory.get();
  auto on_bytes = [memory = std::move(memory), on_read = std::move(on_read)](Result<std::size_t> read) mutable {
    if (!read) return on_read(fail(read.error()));
    const std::string_view view(memory.get(), *read);
    on_read(SharedBytes(std::move(memory), view));
  };
  const bool reads_on = sequential_ && !by_sectors_ && location_.position + size < end_;
  queue.read(class_, *file_, location_.position, into, size, std::move(on_bytes), reads_on);
}

/// The file was cut while this read was in flight, or another program has changed it.
void SegmentRead::on_short_file() {
  if (segment_->written_.position >= written_) {
    return finish(damaged("the file has become shorter: another program has changed it"));
  }
  batches_.clear();
  collected_ = 0;
  run_.reset();
  open_and_read();
}

void SegmentRead::on_piece(const Result<SharedBytes>& read, std::size_t wanted) {
  if (segment_->context_->gone) return;
  segment_->context_->read_buffers.release(class_, wanted);
  if (read && read->size() < wanted) {
    // If another program has cut the file, the batches before the cut are still good.
    if (read->size() == 0 || segment_->written_.position < written_) return on_short_file();
    end_ = location_.position + read->size();
  }
  if (!read && read.error().code != ErrorCode::kIo) return finish(fail(read.error()));
  if (!read && !std::exchange(by_sectors_, true)) return read_piece(0);
  if (!read) return on_fault(read.error());
  take_batches(*read);
}

void SegmentRead::take_batches(const SharedBytes& piece) {
  std::size_t at = 0;
  while (location_.position < end_) {
    const std::uint64_t before = location_.position;
    const auto step = take_batch(piece, at);
    if (!step) return on_fault(step.error());
    if (*step == Step::kDone) break;
    if (*step == Step::kNeedMore) {
      if (!batches_.empty() && (!by_sectors_ || collected_ + needed_ > max_bytes_)) break;
      const std::size_t walk = location_.offset < from_ ? segment_->context_->options.index_interval_bytes : 0;
      return read_piece(std::max({needed_, max_bytes_, walk}));
    }
    at += static_cast<std::size_t>(location_.position - before);
  }
  if (batches_.empty()) return on_fault(damaged("the file ends before its last offset").error());
  finish({});
}

/// Undamaged batches are returned. The next read begins with the damaged one, and fails.
void SegmentRead::on_fault(Error error) {
  if (!batches_.empty()) return finish({});
  if (segment_->written_.position < written_) return finish(fail(std::move(error)));
  // A fault in a run that a survey has found intact is newer than that survey.
  if (run_) segment_->context_->surveys.forget(segment_->data_path_);
  if (sequential_ || surveys_ >= kMaxSurveysOfARead) return finish(fail(std::move(error)));
  segment_->context_->read_files.release(class_, 1);
  file_.reset();
  ask_survey(std::move(error));
}

void SegmentRead::ask_survey(Error cause) {
  ++surveys_;
  auto on_run = [self = shared_from_this(), cause = std::move(cause)](Result<std::optional<IntactRun>> run) {
    if (!run && run.error().code == ErrorCode::kOverloaded) return self->report(fail(run.error()));
    self->run_ = run.value_or(std::nullopt);
    if (!self->run_ || self->run_->begin.offset > self->from_) return self->report(fail(cause));
    self->needed_ = 0;
    self->start();
  };
  DamagedFile(*segment_).find_run(from_, std::move(on_run));
}

Result<SegmentRead::Step> SegmentRead::take_batch(const SharedBytes& piece, std::size_t at) {
  constexpr std::size_t kExpectedBatches = 64;  // at most; the first batch may be much smaller than the others
  const std::string_view bytes = piece.view().substr(at);
  const std::uint64_t left_in_file = end_ - location_.position;
  if (bytes.size() < std::min<std::uint64_t>(kBatchHeaderBytes, left_in_file)) {
    needed_ = kBatchHeaderBytes;
    return Step::kNeedMore;
  }
  if (bytes.size() >= kBatchHeaderBytes) {
    needed_ = load_big<std::uint32_t>(bytes.data() + 8) + std::size_t{12};
    const std::uint64_t max_size = std::min<std::uint64_t>(left_in_file, limits::kMaxPeerMessageBytes);
    if (needed_ > bytes.size() && needed_ <= max_size) return Step::kNeedMore;
  }
  const auto header = parse_batch_header(bytes);
  if (!header) return damaged(header.error().detail);
  if (header->base_offset != location_.offset) return damaged("offsets are not dense");
  if (header->base_offset >= limit_) return Step::kDone;
  if (header->end_offset() > from_) {
    if (const auto checked = check_batch(bytes.substr(0, header->size)); !checked) {
      return damaged(checked.error().detail);
    }
    if (!batches_.empty() && collected_ + header->size > max_bytes_) return Step::kDone;
    if (batches_.empty()) batches_.reserve(std::min(bytes.size() / header->size, kExpectedBatches));
    batches_.push_back(piece.slice(at, header->size));
    collected_ += header->size;
  }
  location_ = {header->end_offset(), location_.position + header->size};
  return collected_ >= max_bytes_ && !batches_.empty() ? Step::kDone : Step::kNext;
}

std::unexpected<Error> SegmentRead::damaged(const std::string& what) const {
  return fail(ErrorCode::kCorrupt, segment_->position_text(location_.position) + ": " + what);
}

void SegmentRead::finish(Status status) {
  segment_->context_->read_files.release(class_, 1);
  report(std::move(status));
}

void SegmentRead::report(Status status) {
  const bool has_met_fault = status ? by_sectors_ || surveys_ > 0 : is_fault_of_file(status.error());
  if (has_met_fault) segment_->context_->options.on_read_error(segment_->key_);
  if (!status) return done_(fail(status.error()));
  segment_->read_ends_.add(location_);
  if (sequential_ && !uncached_ && !by_sectors_ && location_.position < end_) read_ahead();
  done_(std::move(batches_));
}

/// A node reads as much ahead as the reader takes at a time. So if the page cache is too small for all readers, the
/// disk reads no more than twice what they get.
void SegmentRead::read_ahead() {
  SegmentContext& context = *segment_->context_;
  const std::uint64_t most = std::min<std::uint64_t>(end_ - location_.position, limits::kSegmentReadAheadBytes);
  if (context.options.read_ahead_bytes == 0) return file_->will_read(location_.position, most);
  const bool is_large = max_bytes_ >= kIntervalsOfALargeRead * context.options.index_interval_bytes;
  if (!is_large || location_.offset >= limit_ || context.files.at_limit()) return;
  context.read_ahead.start(file_, class_, location_.position, std::min<std::uint64_t>(most, max_bytes_));
}

}  // namespace walrus::storage
