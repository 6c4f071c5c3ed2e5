#include "replication/cut_records.h"

#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "storage/record_batch.h"

namespace walrus::replication {

void quarantine_records(storage::ShardStore& store, storage::SegmentKey key, Offset from, io::Done done) {
  storage::Segment* const segment = store.find(key);
  if (segment == nullptr) return done(fail(ErrorCode::kNotFound, "the replica was deleted meanwhile"));
  if (from >= segment->end()) return done({});
  auto save = [&store, key, from, done = std::move(done)](const Result<storage::Batches>& batches) mutable {
    if (!batches) return done(fail(batches.error()));
    if (batches->empty()) return done(fail(ErrorCode::kConflict, "the replica was cut meanwhile"));
    const auto last = storage::parse_batch_header(batches->back().view());
    const auto path = last ? store.quarantine_batches(key, from, *batches) : fail(last.error());
    if (!path) return done(fail(path.error()));
    log::error(
        "topic {}: this node has records {} to {}, which may have been acknowledged. The partition went on without "
        "them, and gave their offsets to other records. They are kept in {}, which walrus-cli export reads",
        PartitionNames::of(key.partition), from, last->end_offset().value() - 1, *path);
    quarantine_records(store, key, last->end_offset(), std::move(done));
  };
  segment->read(from, segment->end(), 4 * limits::kMiB, std::move(save));
}

}  // namespace walrus::replication
