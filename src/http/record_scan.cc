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
constexpr std::size_t kMaxRunBytes = 16 * limits::kMiB;
constexpr std::size_t kMaxAllRunsBytes = 256 * limits::kMiB;
constexpr auto kLeaderPause = std::chrono::milliseconds(50);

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

io::Flow<Status> RecordScan::run(Visit visit, io::Duration wait) {
  io::Loop& loop = exchange_.context.loop;
  Run run{.all_bytes = exchange_.context.scan_bytes, .buffers = std::vector<Buffer>(ranges_.size())};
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

io::Flow<Status> RecordScan::refill(Run& run, io::Duration wait) {
  if (run.all_bytes >= kMaxAllRunsBytes) co_return fail(ErrorCode::kOverloaded, "too many reads at a time");
  WALRUS_CO_TRY(exchange_.channel.check_memory());
  std::vector<std::size_t> indexes;
  std::vector<Reader::PartitionRead> reads;
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    const Range& range = ranges_[i];
    if (run.buffers[i].head || range.next >= range.until) continue;
    run.buffers[i].asked = true;
    if (run.bytes >= kMaxRunBytes) continue;
    indexes.push_back(i);
    reads.push_back({.partition = range.partition->name,
                     .from = range.next,
                     .max_bytes = std::max(kSliceBytes / ranges_.size(), kMinShareBytes),
                     .id = range.partition->id});
  }
  if (reads.empty()) co_return Status();
  if (wait > io::Duration(0)) exchange_.channel.park();
  const Reader::Bounds bounds{
      .max_bytes = kMaxRunBytes, .max_wait = std::max(wait, io::Duration(0)), .isolation = Isolation::kReadCommitted};
  auto parts = co_await io::completion<std::vector<Result<Reader::Part>>>(
      [&](auto done) { exchange_.context.reader.read(std::move(reads), bounds, alive_, done); });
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

/// Finds the next record of a partition in its buffer.
Status RecordScan::advance(Run& run, std::size_t index) {
  Buffer& buffer = run.buffers[index];
  Range& range = ranges_[index];
  const auto recount = [&run](std::size_t before, std::size_t now) {
    run.bytes = run.bytes - before + now;
    run.all_bytes = run.all_bytes - before + now;
  };
  for (buffer.head.reset(); !buffer.batches.empty();) {
    SharedBytes& batch = buffer.batches.front();
    if (!buffer.reader) {
      WALRUS_ASSIGN(SharedBytes plain, storage::plain(batch, exchange_.context.decompressed));
      recount(batch.size(), plain.size());
      run.read_bytes += plain.size();
      batch = std::move(plain);
      buffer.reader.emplace(batch.view());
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
    buffer.batches.pop_front();
  }
  return {};
}

Result<bool> RecordScan::merge(Run& run, const Visit& visit) {
  using Head = std::pair<std::int64_t, std::size_t>;  // a timestamp, and the index of its partition
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  // False when the partition's next record, which may be the oldest, has yet to be read.
  const auto add_head = [&](std::size_t i) {
    const Buffer& buffer = run.buffers[i];
    if (buffer.head) heads.emplace(buffer.head->timestamp_ms, i);
    return buffer.head || buffer.asked || !has_more(ranges_[i]);
  };
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    if (!add_head(i)) return false;
  }
  while (!heads.empty()) {
    const std::size_t oldest = heads.top().second;
    heads.pop();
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
