#include "storage/record_search.h"

#include <algorithm>
#include <utility>

#include "storage/record_batch.h"

namespace walrus::storage {

Result<Offset> find_in_batch(const SharedBytes& batch, std::int64_t timestamp_ms, Offset first,
                             DecompressionBudget& budget) {
  WALRUS_ASSIGN(const SharedBytes readable, plain(batch, budget));
  BatchReader reader(readable.view());
  while (true) {
    WALRUS_ASSIGN(const auto record, reader.next());
    if (!record) return first;
    if (record->timestamp_ms >= timestamp_ms) return std::max(first, record->offset);
  }
}

void find_record(Segment& segment, std::int64_t timestamp_ms, Offset limit, DecompressionBudget& budget,
                 OffsetDone done) {
  segment.find_time(timestamp_ms, limit,
                    [&segment, timestamp_ms, limit, &budget, done = std::move(done)](Result<Offset> found) mutable {
                      if (!found || *found >= limit) return done(std::move(found));
                      auto on_read = [timestamp_ms, first = *found, &budget,
                                      done = std::move(done)](const Result<Batches>& batches) mutable {
                        if (!batches) return done(fail(batches.error()));
                        if (batches->empty()) return done(first);
                        done(find_in_batch(batches->front(), timestamp_ms, first, budget));
                      };
                      segment.read(*found, limit, 1, std::move(on_read));
                    });
}

}  // namespace walrus::storage
