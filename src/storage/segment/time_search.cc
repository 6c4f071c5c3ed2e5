#include "storage/segment/time_search.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "storage/record_batch.h"

namespace walrus::storage {
namespace {

constexpr std::size_t kSearchPieceBytes = 128 * limits::kKiB;

/// The first record of the batch at or after the time. A batch that is compressed is taken as a whole.
Result<Offset> first_in_batch(std::string_view batch, std::int64_t timestamp_ms) {
  BatchReader reader(batch);
  while (true) {
    const auto record = reader.next();
    if (!record && record.error().code == ErrorCode::kUnsupported) return reader.header().base_offset;
    if (!record) return fail(record.error());
    if (!*record) return reader.header().base_offset;  // the header is wrong: a foreign batch
    if ((*record)->timestamp_ms >= timestamp_ms) return (*record)->offset;
  }
}

}  // namespace

void TimeSearch::from(Offset offset) {
  if (offset >= limit_) return done_(limit_);
  segment_->read(offset, limit_, kSearchPieceBytes,
                 [self = shared_from_this()](Result<Batches> batches) { self->on_batches(std::move(batches)); });
}

void TimeSearch::on_batches(Result<Batches> batches) {
  if (!batches) return done_(fail(batches.error()));
  Offset end = limit_;
  for (const SharedBytes& batch : *batches) {
    const auto header = parse_batch_header(batch.view());
    if (!header) return done_(fail(header.error()));
    if (header->max_timestamp_ms >= timestamp_ms_) return found(batch);
    end = header->end_offset();
  }
  from(end);
}

void TimeSearch::found(const SharedBytes& batch) {
  const auto offset = first_in_batch(batch.view(), timestamp_ms_);
  if (!offset) return done_(fail(offset.error()));
  done_(std::min(*offset, limit_));
}

}  // namespace walrus::storage
