#include "http/record_scan.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <queue>
#include <utility>

#include "storage/transaction_batch.h"

namespace walrus::http {
namespace {

using Reader = broker::PartitionReader;

constexpr std::size_t kSliceBytes = limits::kMiB;
constexpr std::size_t kMinShareBytes = 8 * limits::kKiB;
constexpr std::size_t kEvictedBytes = 2 * limits::kMiB;  // more than a block of usual batches
constexpr std::size_t kMaxRunBytes = 16 * limits::kMiB;
constexpr auto kLeaderPause = std::chrono::milliseconds(50);
constexpr auto kMemoryPause = std::chrono::milliseconds(5);
/// A read that waits for a slow node or the bucket lets another begin.
constexpr auto kStalledAfter = std::chrono::milliseconds(250);

bool has_more(const RecordScan::Range& range) { return range.next < std::min(range.end, range.until); }

}  // namespace

std::string RecordScan::cursor() const {
  std::string text;
  for (const Range& range : ranges_) {
    text += fmt::format("{}{}:{}", text.empty() ? "" : ",", range.partition->index, range.next);
  }
  return text;
}

bool RecordScan::more() const { return std::ranges::any_of(ranges_, has_more); }

bool RecordScan::finished() const {
  return std::ranges::all_of(ranges_, [](const Range& range) { return range.next >= range.until; });
}

std::size_t RecordScan::max_run_bytes() const { return std::min(exchange_.context.max_scan_bytes / 2, kMaxRunBytes); }

io::Flow<Status> RecordScan::run(Visit visit, io::Duration wait) {
  io::Loop& loop = exchange_.context.loop;
  Run run{.all_bytes = exchange_.context.scan_bytes,
          .reading_scans = exchange_.context.reading_scans,
          .buffers = std::vector<Buffer>(ranges_.size())};
  const io::TimePoint wait_until = loop.now() + wait;
  io::TimePoint scan_until = loop.now() + limits::kMaxScanTime;
  for (io::Duration pause{0}; !finished();) {
    WALRUS_CO_TRY(co_await refill(run, pause));
    if (pause > io::Duration(0) && !run.retriable) scan_until = loop.now() + limits::kMaxScanTime;
    WALRUS_CO_ASSIGN(const bool enough, merge(run, visit));
    if (enough || run.read_bytes >= limits::kMaxScanBytes || loop.now() >= scan_until || exchange_.channel.ending()) {
      break;
    }
    pause = more() || run.taken ? io::Duration(0) : wait_until - loop.now();
    if (run.retriable && run.bytes == 0) {
      if (run.taken && wait > io::Duration(0)) break;
      co_await io::delay(loop, kLeaderPause);
    } else if (!more() && pause <= io::Duration(0)) {
      break;
    }
  }
  if (run.retriable && !run.taken) co_return fail(*run.retriable);
  co_return Status();
}

bool RecordScan::others_fill_memory(const Run& run) const {
  return run.all_bytes - run.bytes >= exchange_.context.max_scan_bytes;
}

/// A read may bring a batch of any size, so it counts as the largest. A run that holds batches does not wait for those
/// of others, who may be waiting for its own.
io::Flow<Status> RecordScan::await_memory(const Run& run) {
  io::Loop& loop = exchange_.context.loop;
  const std::size_t max_reading = std::max<std::size_t>(exchange_.context.max_scan_bytes / kMaxRunBytes, 1);
  for (const io::TimePoint until = loop.now() + limits::kMaxScanTime;; co_await io::delay(loop, kMemoryPause)) {
    Status room = exchange_.channel.check_memory();
    const bool awaits_turn =
        run.reading_scans >= max_reading && loop.now() - exchange_.context.last_scan_read < kStalledAfter;
    if (room && (awaits_turn || (run.bytes == 0 && others_fill_memory(run)))) {
      room = fail(ErrorCode::kOverloaded, "too many reads at a time");
    }
    if (room || loop.now() >= until) co_return room;
  }
}

io::Flow<Status> RecordScan::refill(Run& run, io::Duration wait) {
  WALRUS_CO_TRY(co_await await_memory(run));
  std::vector<std::size_t> indexes;
  std::vector<Reader::PartitionRead> reads;
  std::size_t evicted = 0;
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    const Range& range = ranges_[i];
    if (!run.buffers[i].batches.empty() || range.next >= range.until) continue;
    run.buffers[i].asked = true;
    if (run.bytes >= max_run_bytes() || others_fill_memory(run)) continue;
    // The bucket is read in blocks. One that is read in part stays in the cache, and keeps the next ones waiting.
    const metadata::SegmentInfo* const segment = range.partition->segment_at(range.next);
    const bool is_evicted = segment != nullptr && segment->remote();
    if (is_evicted && ++evicted > std::max<std::size_t>(max_run_bytes() / kEvictedBytes, 1)) continue;
    indexes.push_back(i);
    reads.push_back({.partition = range.partition->name,
                     .from = range.next,
                     .max_bytes = is_evicted ? kEvictedBytes : std::max(kSliceBytes / ranges_.size(), kMinShareBytes),
                     .id = range.partition->id});
  }
  if (reads.empty()) co_return Status();
  if (wait > io::Duration(0)) exchange_.channel.park();
  const Reader::Bounds bounds{.max_bytes = std::max(max_run_bytes(), evicted > 0 ? kEvictedBytes : 0),
                              .max_wait = std::max(wait, io::Duration(0)),
                              .isolation = Isolation::kReadCommitted,
                              .counted_in = exchange_.context.scan_reads.get()};
  run.set_reading(wait <= io::Duration(0));
  if (run.is_reading) exchange_.context.last_scan_read = exchange_.context.loop.now();
  auto parts = co_await io::completion<std::vector<Result<Reader::Part>>>(
      [&](auto done) { exchange_.context.reader.read(std::move(reads), bounds, alive_, done); });
  run.set_reading(false);
  run.retriable.reset();
  for (std::size_t k = 0; k < parts.size(); ++k) {
    Range& range = ranges_[indexes[k]];
    if (!parts[k]) {
      const Error error{parts[k].error().code, fmt::format("partition {}, offset {}: {}", range.partition->index,
                                                           range.next, parts[k].error().detail)};
      if (error.code != ErrorCode::kNotLeader) co_return fail(error);
      run.retriable = error;
      continue;
    }
    range.end = std::max(range.end, parts[k]->last_stable);
    storage::empty_aborted(std::move(parts[k]->aborted), parts[k]->batches);
    for (SharedBytes& batch : parts[k]->batches) {
      run.bytes += batch.size();
      run.all_bytes += batch.size();
      run.buffers[indexes[k]].batches.push_back(std::move(batch));
      run.buffers[indexes[k]].asked = false;
    }
    WALRUS_CO_TRY(advance(run, indexes[k]));
  }
  co_return Status();
}

/// Finds the next record of a partition in its buffer, or its next compressed batch.
Status RecordScan::advance(Run& run, std::size_t index, bool may_decompress) {
  Buffer& buffer = run.buffers[index];
  Range& range = ranges_[index];
  const auto recount = [&run](std::size_t before, std::size_t now) {
    run.bytes = run.bytes - before + now;
    run.all_bytes = run.all_bytes - before + now;
  };
  for (buffer.head.reset(); !buffer.batches.empty();) {
    SharedBytes& batch = buffer.batches.front();
    if (!buffer.reader) {
      WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
      if (header.codec() != storage::Codec::kNone && header.records > 0 && !std::exchange(may_decompress, false)) {
        buffer.compressed_ms = header.log_append_time() ? header.max_timestamp_ms : header.first_timestamp_ms;
        return {};
      }
      WALRUS_ASSIGN(SharedBytes plain, storage::plain(batch, exchange_.context.decompressed));
      recount(batch.size(), plain.size());
      run.read_bytes += plain.size();
      batch = std::move(plain);
      buffer.compressed_ms.reset();
      buffer.reader.emplace(batch.view());
      ++run.open_batches;
    }
    WALRUS_ASSIGN(const auto record, buffer.reader->next());
    if (record && record->offset < range.next) continue;
    range.next =
        std::max(range.next, std::min(record ? record->offset : buffer.reader->header().end_offset(), range.until));
    if (record && record->offset < range.until) {
      buffer.head = record;
      range.end = std::max(range.end, record->offset + 1);
      return {};
    }
    recount(batch.size(), 0);
    buffer.reader.reset();
    --run.open_batches;
    buffer.batches.pop_front();
  }
  return {};
}

Result<bool> RecordScan::decompress(Run& run, std::size_t index) {
  if (run.open_batches > 0 && run.bytes >= max_run_bytes()) return false;
  const Status advanced = advance(run, index, true);
  if (!advanced && (run.open_batches == 0 || advanced.error().code != ErrorCode::kOverloaded)) {
    return fail(advanced.error());
  }
  return advanced.has_value();
}

Result<bool> RecordScan::merge(Run& run, const Visit& visit) {
  using Head = std::pair<std::int64_t, std::size_t>;  // a timestamp, and the index of its partition
  using Heads = std::priority_queue<Head, std::vector<Head>, std::greater<>>;
  Heads heads;
  Heads postponed;  // compressed batches, for lack of memory
  // False when the partition's next record, which may be the oldest, has yet to be read.
  const auto add_head = [&](std::size_t i) {
    const Buffer& buffer = run.buffers[i];
    if (!buffer.batches.empty()) heads.emplace(buffer.head ? buffer.head->timestamp_ms : *buffer.compressed_ms, i);
    return !buffer.batches.empty() || buffer.asked || !has_more(ranges_[i]);
  };
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    if (!add_head(i)) return false;
  }
  for (std::size_t open_before = run.open_batches; !heads.empty() || !postponed.empty();) {
    const bool has_room = run.open_batches < std::exchange(open_before, run.open_batches) || heads.empty();
    for (; has_room && !postponed.empty(); postponed.pop()) heads.push(postponed.top());
    const auto [timestamp_ms, oldest] = heads.top();
    heads.pop();
    if (!run.buffers[oldest].head) {
      if (run.read_bytes >= limits::kMaxScanBytes && run.open_batches == 0) break;
      // A batch is refused only after much of it was decompressed, so none is tried while another waits for memory.
      const bool may_open = postponed.empty() && run.read_bytes < limits::kMaxScanBytes;
      WALRUS_ASSIGN(const bool is_open, may_open ? decompress(run, oldest) : Result<bool>(false));
      if (!is_open) postponed.emplace(timestamp_ms, oldest);
      if (is_open && !add_head(oldest)) break;
      continue;
    }
    const storage::RecordView& record = *run.buffers[oldest].head;
    const Verdict verdict = visit(ranges_[oldest].partition->index, record);
    ranges_[oldest].next = record.offset + 1;
    run.taken = run.taken || verdict != Verdict::kSkipped;
    if (verdict == Verdict::kLastTaken) return true;
    WALRUS_TRY(advance(run, oldest));
    if (!add_head(oldest)) break;
  }
  return false;
}

}  // namespace walrus::http
