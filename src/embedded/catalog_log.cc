#include "embedded/catalog_log.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <span>
#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "base/log.h"
#include "storage/record_batch.h"

namespace walrus::embedded {
namespace {

SharedBytes make_batch(Offset base, std::int64_t now_ms, std::span<const catalog::Record> records) {
  storage::BatchBuilder builder;
  for (const catalog::Record& record : records) builder.add(catalog::encode(record), now_ms);
  return SharedBytes(builder.finish(base));
}

/// The catalog is always synced. It may use the space reserved for a full disk, since nothing is deleted before the
/// catalog has recorded the deletion.
void configure(storage::Segment& segment) {
  segment.set_sync({});
  segment.set_vital();
}

}  // namespace

CatalogLog::CatalogLog(io::Loop& loop, storage::ShardStore& store, std::uint64_t segment_bytes)
    : loop_(loop), store_(store), segment_bytes_(segment_bytes), grown_at_(segment_bytes) {}

void CatalogLog::load(io::Done done) {
  const auto keys = store_.list(kCatalogTopic);
  if (!keys) return done(fail(keys.error()));
  for (const storage::SegmentKey key : std::views::reverse(*keys)) {
    const auto segment = store_.open_segment(key, Offset());
    if (!segment) return done(fail(segment.error()));
    if (!(*segment)->status()) return done((*segment)->status());
    configure(**segment);
    if ((*segment)->end() > Offset()) {
      segment_ = *segment;
      return read_from(Offset(), std::move(done));
    }
  }
  done({});
}

void CatalogLog::start(io::Done done) {
  const auto keys = store_.list(kCatalogTopic);
  if (!keys) return done(fail(keys.error()));
  for (const storage::SegmentKey key : *keys) {
    if (segment_ != nullptr && key == segment_->key()) continue;
    const Status removed = store_.remove(key);
    if (removed) continue;
    // An empty segment must go, since the next segment would get its number. A replaced segment only takes space.
    if (segment_ == nullptr || key > segment_->key()) return done(removed);
    log::warn("catalog: {}", removed.error().message());
  }
  if (segment_ != nullptr) return done({});
  const Status began = catalog_.apply(catalog::SnapshotBegins{catalog::kFormat, PartitionId(1)});
  WALRUS_ASSERT(began.has_value());
  waiting_.push_back({{}, std::move(done)});
  pump();
}

void CatalogLog::read_from(Offset from, io::Done done) {
  if (from == segment_->end()) {
    grown_at_ = std::max(segment_bytes_, 2 * segment_->bytes());
    segment_->watch([this] { on_changed(); });
    return done({});
  }
  segment_->read(from, segment_->end(), limits::kSegmentReadBytes,
                 [this, from, done = std::move(done)](Result<storage::Batches> batches) mutable {
                   if (!batches) return done(fail(batches.error()));
                   Offset next = from;
                   if (Status applied = apply_batches(*batches, next); !applied) return done(std::move(applied));
                   read_from(next, std::move(done));
                 });
}

Status CatalogLog::apply_batches(const storage::Batches& batches, Offset& next) {
  for (const SharedBytes& batch : batches) {
    WALRUS_TRY(catalog_.apply_batch(batch.view()));
    WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
    next = header.end_offset();
    changed_ms_ = header.max_timestamp_ms;
  }
  return {};
}

std::optional<catalog::Record> CatalogLog::time_mark() const {
  const auto by_time =
      std::ranges::find_if(catalog_.topics(), [](const auto& topic) { return topic.second.retention.time_ms != 0; });
  if (by_time == catalog_.topics().end()) return std::nullopt;
  return catalog::RetentionSet{by_time->first, by_time->second.retention};
}

void CatalogLog::append(std::vector<catalog::Record> records, io::Done done) {
  waiting_.push_back({std::move(records), std::move(done)});
  schedule();
}

/// Writes at the end of the loop's turn, so that all records of one turn become one batch.
void CatalogLog::schedule() {
  if (std::exchange(scheduled_, true)) return;
  loop_.post([this] {
    scheduled_ = false;
    pump();
  });
}

bool CatalogLog::wants_new_segment() const {
  return segment_ == nullptr || !segment_->status() || segment_->bytes() > grown_at_;
}

void CatalogLog::pump() {
  if (waiting_.empty() || next_segment_ != nullptr) return;
  if (wants_new_segment()) {
    // A snapshot has only durable changes, so it waits until no change is in flight.
    if (in_flight_.empty()) begin_segment();
    return;
  }
  if (!store_.writable()) return wait_for_slot();
  write_waiting();
}

void CatalogLog::wait_for_slot() {
  if (std::exchange(awaiting_slot_, true)) return;
  store_.when_writable([this] {
    awaiting_slot_ = false;
    pump();
  });
}

void CatalogLog::write_waiting() {
  std::vector<catalog::Record> records;
  for (const Change& change : waiting_) records.insert(records.end(), change.records.begin(), change.records.end());
  const Status appended =
      records.empty() ? Status() : segment_->append(make_batch(segment_->end(), loop_.wall_ms(), records));
  if (!appended && appended.error().code == ErrorCode::kOverloaded) return wait_for_slot();
  if (!appended) return fail_waiting(appended.error());
  in_flight_.push_back({segment_->end(), std::exchange(waiting_, {})});
  if (records.empty()) on_changed();
}

void CatalogLog::on_changed() {
  while (!in_flight_.empty() && in_flight_.front().end <= segment_->durable_end()) {
    const auto changes = std::make_shared<std::vector<Change>>(std::move(in_flight_.front().changes));
    in_flight_.pop_front();
    for (Change& change : *changes) {
      Status applied;
      for (const catalog::Record& record : change.records) {
        if (Status taken = catalog_.apply(record); !taken) applied = std::move(taken);
      }
      WALRUS_ASSERT(applied.has_value(), "the catalog log holds a record that contradicts the catalog");
      change.done({});
    }
  }
  if (const Status status = segment_->status(); !status) {
    for (Written& written : std::exchange(in_flight_, {})) {
      for (Change& change : written.changes) change.done(status);
    }
  }
  schedule();
}

void CatalogLog::begin_segment() {
  const SegmentId id = segment_ == nullptr ? SegmentId(1) : SegmentId(segment_->key().segment.value() + 1);
  const auto opened = store_.open_segment({kCatalogTopic, id}, Offset());
  if (!opened) return fail_waiting(opened.error());
  storage::Segment* next = *opened;
  configure(*next);
  if (const Status appended = next->append(make_batch(Offset(), loop_.wall_ms(), catalog_.snapshot())); !appended) {
    (void)store_.remove(next->key());
    if (segment_ != nullptr && segment_->status()) {  // the old segment stays in use for a while
      grown_at_ = 2 * segment_->bytes();
      return schedule();
    }
    return fail_waiting(appended.error());
  }
  next_segment_ = next;
  next->watch([this] { on_begun(); });
}

void CatalogLog::on_begun() {
  storage::Segment* next = std::exchange(next_segment_, nullptr);
  if (const Status status = next->status(); !status) {
    (void)store_.remove(next->key());
    return fail_waiting(status.error());
  }
  storage::Segment* old = std::exchange(segment_, next);
  grown_at_ = std::max(segment_bytes_, 2 * next->bytes());
  next->watch([this] { on_changed(); });
  if (old != nullptr) {
    if (const Status removed = store_.remove(old->key()); !removed) {
      log::warn("catalog: {}; the next start tries again", removed.error().message());
    }
  }
  schedule();
}

void CatalogLog::fail_waiting(const Error& error) {
  for (Change& change : std::exchange(waiting_, {})) change.done(fail(error));
}

}  // namespace walrus::embedded
