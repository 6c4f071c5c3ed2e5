#include "embedded/cursor_state.h"

#include <algorithm>
#include <utility>

#include "embedded/engine_call.h"

namespace walrus::embedded {
namespace {

constexpr std::size_t kReadAheadBytes = 256 * limits::kKiB;

}  // namespace

CursorState::CursorState(Topic& topic, std::string name, Offset persisted)
    : topic_(topic), name_(std::move(name)), position_(persisted), persisted_(persisted) {
  topic_.shard.staging().apply_rewinds(topic_.log->staging, generation_, position_);  // skips earlier rewinds
}

void CursorState::persist_every(std::uint64_t records) {
  const std::lock_guard lock(mutex_);
  persist_every_ = records;
}

Offset CursorState::position() const {
  const std::lock_guard lock(mutex_);
  return position_;
}

/// When the topic has lost records that the cursor had read, the position rewinds to where the topic continues. Records
/// that were read ahead may be lost, too.
void CursorState::follow_losses() {
  const std::uint64_t seen = generation_;
  if (topic_.log->staging.generation == seen) return;
  position_ = topic_.shard.staging().apply_rewinds(topic_.log->staging, generation_, position_);
  at_ = {};
}

/// Makes `at_` point to the next record, if there is one.
Status CursorState::fill(Engine& engine, std::size_t max_bytes) {
  if (removed_) return fail(ErrorCode::kNotFound, name_);
  follow_losses();
  if (at_ != std::default_sentinel && at_->offset == position_.value()) return {};
  at_ = {};
  WALRUS_ASSIGN(auto batches, read(engine, max_bytes));
  ahead_ = store::Records(std::move(batches));
  at_ = ahead_.begin();
  if (at_ != std::default_sentinel) position_ = Offset(at_->offset);
  return {};
}

/// Reads from the position, after correcting it if necessary.
Result<std::shared_ptr<const ReadBatches>> CursorState::read(Engine& engine, std::size_t max_bytes) {
  // Repeated when the topic is trimmed or loses records meanwhile.
  while (true) {
    if (position_ < persisted_) WALRUS_TRY(write(engine, position_));
    const std::uint64_t read_in = generation_;
    auto batches = engine.read(topic_, position_, max_bytes);
    follow_losses();
    if (generation_ != read_in) continue;
    if (batches || batches.error().code != ErrorCode::kOffsetOutOfRange) return batches;
    WALRUS_ASSIGN(const TopicNumbers numbers, engine.numbers(topic_));
    if (position_ >= numbers.start) return std::make_shared<const ReadBatches>();  // the end: no record yet
    position_ = numbers.start;
  }
}

Status CursorState::write(Engine& engine, Offset position) {
  if (removed_) return fail(ErrorCode::kNotFound, name_);
  WALRUS_TRY(engine.record({catalog::CursorMoved{topic_.id, name_, position}}));
  persisted_ = position;
  return {};
}

Status CursorState::move_to(Engine& engine, Offset to) {
  if (to - persisted_ >= persist_every_) WALRUS_TRY(write(engine, to));
  position_ = to;
  return {};
}

/// The Engine::Call spans the whole function, so close() writes the position after the last record returned.
Result<std::optional<store::OwnedRecord>> CursorState::next(Engine& engine, Step step) {
  const Engine::Call call(engine);
  if (!call) return fail(ErrorCode::kShuttingDown);
  const std::lock_guard lock(mutex_);
  WALRUS_TRY(fill(engine, kReadAheadBytes));
  if (at_ == std::default_sentinel) return std::nullopt;
  if (step == Step::kTake) WALRUS_TRY(move_to(engine, Offset(at_->offset + 1)));
  store::OwnedRecord record(*at_, ahead_.headers(*at_));
  if (step == Step::kTake) ++at_;
  return record;
}

Result<store::Records> CursorState::next_batch(Engine& engine, std::size_t max_bytes) {
  const std::lock_guard lock(mutex_);
  at_ = {};
  WALRUS_TRY(fill(engine, max_bytes));
  if (at_ == std::default_sentinel) return store::Records();
  WALRUS_TRY(move_to(engine, Offset(ahead_.end_offset())));
  at_ = {};
  return std::exchange(ahead_, {});
}

Status CursorState::seek(Engine& engine, Offset to) {
  const std::lock_guard lock(mutex_);
  std::uint64_t generation = generation_;
  // Only sets `generation`: earlier rewinds do not apply to the new position.
  topic_.shard.staging().apply_rewinds(topic_.log->staging, generation, to);
  WALRUS_ASSIGN(const TopicNumbers numbers, engine.numbers(topic_));
  if (to < numbers.start || to > numbers.end) return fail(ErrorCode::kOffsetOutOfRange);
  WALRUS_TRY(write(engine, to));
  generation_ = generation;
  position_ = to;
  at_ = {};
  return {};
}

Status CursorState::commit(Engine& engine) {
  const std::lock_guard lock(mutex_);
  follow_losses();
  if (position_ == persisted_) return {};
  return write(engine, position_);
}

Status CursorState::remove(Engine& engine) {
  const std::lock_guard lock(mutex_);
  WALRUS_TRY(engine.record({catalog::CursorRemoved{topic_.id, name_}}));
  removed_ = true;
  return {};
}

std::optional<catalog::Record> CursorState::unwritten() {
  const std::lock_guard lock(mutex_);
  follow_losses();
  if (position_ == persisted_) return std::nullopt;
  return catalog::CursorMoved{topic_.id, name_, position_};
}

}  // namespace walrus::embedded
