#include "text/read_reply.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "protocol/record.h"
#include "storage/record_batch.h"

namespace walrus::text {

namespace {

/// Headers that do not fit the text form are left out, so that no record blocks a reader.
protocol::Record record_of(const storage::RecordView& view, const protocol::ReadBounds& bounds) {
  protocol::Record record{.position = protocol::RecordPosition{view.offset, view.timestamp_ms},
                          .key = view.key,
                          .value = view.value,
                          .null_value = bounds.nulls && view.null_value};
  for (const storage::RecordHeader& header : storage::headers_of(view)) {
    const bool fits =
        header.key.size() <= protocol::kMaxHeaderNameBytes && record.headers.size() < protocol::kMaxHeaders;
    if (fits) record.headers.push_back({header.key, header.value, bounds.null_headers && header.null_value});
  }
  return record;
}

/// Records from `first` up to `next`.
struct Added {
  Offset first;
  Offset next;
  std::uint64_t records = 0;
};

/// Adds records until a bound is met, or a gap that is not allowed. Without any record both offsets are the batches'
/// end.
Result<Added> add_records(const ReadSpan& span, const storage::Batches& batches, std::string& to) {
  Added added{.first = span.from, .next = span.from};
  for (const SharedBytes& batch : batches) {
    storage::BatchReader reader(batch.view());
    while (added.records < span.bounds.records && to.size() < span.bounds.bytes) {
      WALRUS_ASSIGN(const auto view, reader.next());
      if (!view) break;
      if (view->offset < added.next) continue;  // the batch began before the offset asked for
      if (to.empty()) added.first = added.next = view->offset;
      const protocol::Record record = record_of(*view, span.bounds);
      const bool fits = to.empty() || to.size() + protocol::record_bytes(record) <= span.bounds.bytes;
      if (!fits || (view->offset > added.next && !span.bounds.gaps)) return added;
      WALRUS_TRY(protocol::append_record(to, record));
      added.next = view->offset + 1;
      ++added.records;
    }
    if (to.empty()) added.first = added.next = std::max(added.next, reader.header().end_offset());
  }
  return added;
}

/// The offset after the last record of the batches, or where a bound is met.
Result<Offset> end_of_batches(const ReadSpan& span, const storage::Batches& batches) {
  if (batches.empty()) return span.from;
  WALRUS_ASSIGN(const storage::BatchHeader last, storage::parse_batch_header(batches.back().view()));
  return std::min(last.end_offset(), span.from + span.bounds.records);
}

}  // namespace

Result<ReadReply> lease_reply(Offset first, std::span<const std::uint32_t> attempts, const protocol::ReadBounds& bounds,
                              const leader::TailRead& read) {
  std::string records;
  Offset next = first;
  for (const SharedBytes& batch : read.batches) {
    storage::BatchReader reader(batch.view());
    while (next - first < attempts.size()) {
      WALRUS_ASSIGN(const auto view, reader.next());
      if (!view) break;
      if (view->offset < next) continue;
      if (view->offset > next) return fail(ErrorCode::kCorrupt, fmt::format("record {} is missing in its batch", next));
      append_little(records, attempts[next - first]);
      WALRUS_TRY(protocol::append_record(records, record_of(*view, bounds)));
      next += 1;
    }
  }
  ReadReply reply{
      .head = fmt::format("{} {} {} {}\n", first, next - first, next, read.end), .next = next, .records = next - first};
  if (!records.empty()) reply.body.emplace_back(std::move(records));
  return reply;
}

Result<ReadReply> read_reply(const ReadSpan& span, const leader::TailRead& read) {
  ReadReply reply;
  Offset first = span.from;
  if (span.bounds.form == protocol::ReadBounds::Form::kBatches) {
    WALRUS_ASSIGN(reply.next, end_of_batches(span, read.batches));
    reply.body = read.batches;
    reply.records = reply.next - first;
  } else {
    std::string records;
    WALRUS_ASSIGN(const Added added, add_records(span, read.batches, records));
    first = added.first;
    reply.next = added.next;
    reply.records = added.records;
    if (!records.empty()) reply.body.emplace_back(std::move(records));
  }
  reply.head = fmt::format("{} {} {} {}\n", first, reply.records, reply.next, std::max(reply.next, read.last_stable));
  return reply;
}

}  // namespace walrus::text
