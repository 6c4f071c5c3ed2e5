// The public classes: they check arguments, translate errors and pass everything else to the engine.
#include "walrus/store.h"

#include <fmt/core.h>

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "base/fork_guard.h"
#include "base/limits.h"
#include "base/log.h"
#include "embedded/cursor_state.h"
#include "embedded/engine.h"
#include "embedded/public_error.h"
#include "embedded/read_ahead.h"

namespace walrus::store {
namespace {

using embedded::to_public;

static_assert(kMaxBatchBytes == limits::kMaxStagedBatchBytes && kMaxNameBytes == limits::kMaxTopicNameBytes);

std::unexpected<Error> refuse(ErrorCode code, std::string detail = {}) {
  return std::unexpected(Error{code, std::move(detail)});
}

std::int64_t now_ms() {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count();
}

Status check_name(std::string_view name) {
  if (!name.empty() && name.size() <= kMaxNameBytes) return {};
  return refuse(ErrorCode::kInvalidArgument,
                fmt::format("a name must have 1 to {} bytes, not {}", kMaxNameBytes, name.size()));
}

embedded::NewRecord copy_of(const Record& record, std::int64_t now) {
  embedded::NewRecord copy{record.value, record.key, record.timestamp_ms.value_or(now)};
  for (const auto& [name, value] : record.headers) copy.headers.push_back({name, value});
  return copy;
}

Result<std::uint64_t> offset_of(walrus::Result<Offset> offset) {
  if (!offset) return std::unexpected(to_public(std::move(offset).error()));
  return offset->value();
}

std::vector<embedded::NewRecord> copies_of(std::span<const Record> records) {
  const std::int64_t now = now_ms();
  std::vector<embedded::NewRecord> copies;
  copies.reserve(records.size());
  for (const Record& record : records) copies.push_back(copy_of(record, now));
  return copies;
}

/// Destroys the engine with its last handle, except in the child of a fork(), where the engine's threads do not exist.
struct EngineDeleter {
  std::shared_ptr<embedded::Engine> engine;
  ForkGuard process{};

  void operator()(embedded::Engine*) {
    if (process.in_child()) {
      leak_in_child(std::move(engine));
    } else {
      engine.reset();
    }
  }
};

/// An error when the handle was moved from, or the parent of this process has opened the store, before a fork().
std::optional<Error> why_unusable(const std::shared_ptr<embedded::Engine>& engine) {
  if (!engine) return Error{ErrorCode::kClosed, "this object was moved from"};
  if (ForkGuard::forks() == 0) return std::nullopt;
  const auto* deleter = std::get_deleter<EngineDeleter>(engine);
  if (deleter == nullptr || !deleter->process.in_child()) return std::nullopt;
  return Error{ErrorCode::kClosed, deleter->process.why("open a store after the fork(), in the process that uses it")};
}

}  // namespace

Cursor::Cursor(std::shared_ptr<embedded::Engine> engine, std::shared_ptr<embedded::Topic> topic,
               std::shared_ptr<embedded::CursorState> state)
    : engine_(std::move(engine)), topic_(std::move(topic)), state_(std::move(state)) {}

Result<std::optional<OwnedRecord>> Cursor::next() {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(state_->next(*engine_, embedded::CursorState::Step::kTake));
}
Result<std::optional<OwnedRecord>> Cursor::peek() {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(state_->next(*engine_, embedded::CursorState::Step::kPeek));
}
Result<Records> Cursor::next_batch(std::size_t max_bytes) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(state_->next_batch(*engine_, max_bytes));
}
std::uint64_t Cursor::position() const { return why_unusable(engine_) ? 0 : state_->position().value(); }
Status Cursor::seek(std::uint64_t offset) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(state_->seek(*engine_, Offset(offset)));
}
Status Cursor::commit() {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(state_->commit(*engine_));
}

Topic::Topic(std::shared_ptr<embedded::Engine> engine, std::shared_ptr<embedded::Topic> topic)
    : engine_(std::move(engine)), topic_(std::move(topic)) {}

const std::string& Topic::name() const {
  static const std::string none;
  return topic_ ? topic_->name : none;
}

Result<std::uint64_t> Topic::append(std::string_view value) { return append(Record{.value = value}); }

Result<std::uint64_t> Topic::append(const Record& record) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  const embedded::NewRecord copy = copy_of(record, now_ms());
  return offset_of(topic_->shard.append(topic_->log, std::span(&copy, 1)));
}

Result<std::uint64_t> Topic::append_batch(std::span<const Record> records) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  if (records.empty()) return refuse(ErrorCode::kInvalidArgument, "a batch without records");
  return offset_of(topic_->shard.append(topic_->log, copies_of(records)));
}

void Topic::append_async(std::span<const Record> records, AppendDone done) {
  if (auto why = why_unusable(engine_)) return done(std::unexpected(*std::move(why)));
  if (records.empty()) return done(refuse(ErrorCode::kInvalidArgument, "a batch without records"));
  topic_->shard.append(
      topic_->log, copies_of(records),
      [done = std::move(done)](walrus::Result<Offset> offset) mutable { done(offset_of(std::move(offset))); });
}

Status Topic::try_append(std::span<const Record> records, AppendDone done) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  if (records.empty()) return refuse(ErrorCode::kInvalidArgument, "a batch without records");
  return to_public(topic_->shard.try_append(topic_->log, copies_of(records),
                                            [done = std::move(done)](walrus::Result<Offset> offset) mutable {
                                              if (done) done(offset_of(std::move(offset)));
                                            }));
}

Result<Records> Topic::read(std::uint64_t offset, std::size_t max_bytes) const {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  auto batches = engine_->read(*topic_, Offset(offset), max_bytes);
  if (!batches) return std::unexpected(to_public(std::move(batches).error()));
  return Records(*std::move(batches));
}

Reader Topic::reader(std::uint64_t offset, std::size_t chunk_bytes) const {
  if (!engine_) return Reader(nullptr);
  return Reader(std::make_unique<embedded::ReadAhead>(engine_, topic_, Offset(offset), chunk_bytes));
}

Result<Cursor> Topic::cursor(std::string_view name, const CursorOptions& options) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  if (const Status checked = check_name(name); !checked) return std::unexpected(checked.error());
  if (options.persist_every == 0) return refuse(ErrorCode::kInvalidArgument, "persist_every is 0");
  const std::lock_guard lock(topic_->mutex);
  const auto numbers = engine_->numbers(*topic_);
  if (!numbers) return std::unexpected(to_public(numbers.error()));
  auto known = topic_->cursors.find(name);
  if (known == topic_->cursors.end()) {
    const auto made = engine_->record({embedded::catalog::CursorMoved{topic_->id, std::string(name), numbers->start}});
    if (!made) return std::unexpected(to_public(made.error()));
    auto state = std::make_shared<embedded::CursorState>(*topic_, std::string(name), numbers->start);
    known = topic_->cursors.emplace(std::string(name), std::move(state)).first;
  }
  known->second->persist_every(options.persist_every);
  return Cursor(engine_, topic_, known->second);
}

Status Topic::remove_cursor(std::string_view name) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  const std::lock_guard lock(topic_->mutex);
  if (const auto numbers = engine_->numbers(*topic_); !numbers) return std::unexpected(to_public(numbers.error()));
  const auto known = topic_->cursors.find(name);
  if (known == topic_->cursors.end()) return refuse(ErrorCode::kNotFound, std::string(name));
  const auto removed = known->second->remove(*engine_);
  if (removed) topic_->cursors.erase(known);
  return to_public(removed);
}

Result<TopicStats> Topic::stats() const {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  const auto numbers = engine_->numbers(*topic_);
  if (!numbers) return std::unexpected(to_public(numbers.error()));
  return TopicStats{.start = numbers->start.value(),
                    .end = numbers->end.value(),
                    .records = numbers->end - numbers->start,
                    .bytes = numbers->bytes,
                    .segments = numbers->segments};
}

Status Topic::seal() {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(engine_->seal(*topic_));
}
Status Topic::trim(std::uint64_t offset) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(engine_->trim(*topic_, Offset(offset)));
}

Status Topic::set_retention(const Retention& retention) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  if (retention.time.count() < 0) return refuse(ErrorCode::kInvalidArgument, "the retention time is negative");
  const embedded::catalog::Retention wanted{static_cast<std::uint64_t>(retention.time.count()), retention.bytes,
                                            retention.records};
  return to_public(engine_->set_retention(*topic_, wanted));
}

Result<Retention> Topic::retention() const {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  const auto known = engine_->retention(*topic_);
  if (!known) return std::unexpected(to_public(known.error()));
  return Retention{.time = std::chrono::milliseconds(known->time_ms), .bytes = known->bytes, .records = known->records};
}

Store::Store(std::shared_ptr<embedded::Engine> engine) : engine_(std::move(engine)) {}
Store::Store(Store&&) noexcept = default;

Store& Store::operator=(Store&& other) noexcept {
  if (this != &other) {
    (void)close();
    engine_ = std::move(other.engine_);
  }
  return *this;
}

Store::~Store() { (void)close(); }

Result<Store> Store::open(const Options& options) {
  return embedded::Opener::open(options, embedded::environment_of(options));
}

Result<Topic> Store::topic(std::string_view name, const TopicOptions& options) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  if (const Status checked = check_name(name); !checked) return std::unexpected(checked.error());
  std::optional<SyncPolicy> sync;
  if (options.fsync) sync = embedded::sync_policy(*options.fsync, engine_->fsync_interval());
  auto topic = engine_->topic(name, sync);
  if (!topic) return std::unexpected(to_public(std::move(topic).error()));
  return Topic(engine_, *std::move(topic));
}

Result<Topic> Store::find_topic(std::string_view name) const {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  auto topic = engine_->find_topic(name);
  if (!topic) return std::unexpected(to_public(std::move(topic).error()));
  return Topic(engine_, *std::move(topic));
}

std::vector<std::string> Store::topics() const {
  return why_unusable(engine_) ? std::vector<std::string>() : engine_->topic_names();
}
Status Store::remove_topic(std::string_view name) {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(engine_->remove_topic(name));
}
Status Store::sync() {
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(engine_->sync());
}
const std::vector<std::string>& Store::damage() const {
  static const std::vector<std::string> none;
  return engine_ ? engine_->damage() : none;
}
Status Store::close() {
  if (!engine_) return {};
  if (auto why = why_unusable(engine_)) return std::unexpected(*std::move(why));
  return to_public(engine_->close());
}

void set_log(std::function<void(LogLevel level, std::string_view line)> take) {
  if (!take) return log::redirect(nullptr);
  log::redirect([take = std::move(take)](log::Level level, std::string_view line) {
    if (level < log::Level::kWarn) return take(LogLevel::kInfo, line);
    take(level == log::Level::kWarn ? LogLevel::kWarning : LogLevel::kError, line);
  });
}

}  // namespace walrus::store

namespace walrus::embedded {

store::Result<store::Store> Opener::open(const store::Options& options, StoreEnvironment environment) {
  auto engine = Engine::open(options, std::move(environment));
  if (!engine) return std::unexpected(to_public(std::move(engine).error()));
  Engine* const opened = engine->get();
  return store::Store(std::shared_ptr<Engine>(opened, store::EngineDeleter{.engine = *std::move(engine)}));
}

}  // namespace walrus::embedded
