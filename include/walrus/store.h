// A durable message log inside a program: topics of records with consecutive offsets, on local disk, without a server.
//
//   auto store = walrus::store::Store::open({.directory = "/var/lib/app"});
//   if (!store) return fail(store.error().message());
//   auto topic = store->topic("orders");                      // created if necessary
//   auto offset = topic->append("first");                     // on the disk when it returns
//   auto batch = topic->read(*offset, 1 << 20);               // whole records, up to about 1 MiB
//   for (const auto& record : *batch) use(record.value);
//   auto cursor = topic->cursor("billing");
//   while (auto next = cursor->next(); next && *next) bill((*next)->value());
//
// Guarantees under Fsync::kAlways: when append() returns, the record is on disk; no crash or power cut loses,
// duplicates or reorders it. A batch is stored completely or not at all. Readers see only what is on the disk. Topics,
// settings, trims and cursors are as durable as records are.
//
// Threads: every method may be called from any thread at any time, except the destructors. Calls block; appends that
// arrive while the disk is writing share the next write, which makes many threads as cheap as one. Threads of the
// store: one for each shard (and a few more where io_uring is refused). Any number of stores may be open in a process;
// they share nothing but the allocator and the diagnostic log (set_log()).
//
// fork(): a store belongs to the process that opened it. In a child each call fails at once with kClosed and says so;
// topics() is empty and Cursor::position() 0. Handles may be destroyed there. The parent is not affected.
//
// exit(): a static Store is closed by its destructor, as any other. One that is never destroyed ends as in a crash, and
// does not delay the exit. Calls on a moved-from object return kClosed.
//
// Failures: see ErrorCode. When the disk fails, the outcome of the records in flight is unknown, and topics continue in
// a new segment. A full disk loses nothing: appends fail until there is space. A directory can be open only once at a
// time: a second open(), in this process or another, fails with kConflict.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "walrus/options.h"
#include "walrus/records.h"
#include "walrus/result.h"

namespace walrus::embedded {
class Engine;
class Topic;
class CursorState;
struct Opener;
}  // namespace walrus::embedded

namespace walrus::store {

/// Max size of one append() or append_batch(): keys, values and headers, plus 32 bytes per record and 10 per header.
inline constexpr std::size_t kMaxBatchBytes = std::size_t{16} << 20;
inline constexpr std::size_t kMaxNameBytes = 249;  ///< of topics and cursors

/// What to append. The bytes are copied before the call returns.
struct Record {
  std::string_view value;
  std::optional<std::string_view> key = std::nullopt;
  /// Milliseconds since the Unix epoch; default: now. Retention uses the time of the append, not this one.
  std::optional<std::int64_t> timestamp_ms = std::nullopt;
  Headers headers = {};
};

/// Describes the readable records. `start` is the first offset, `end` the one after the last.
struct TopicStats {
  std::uint64_t start = 0;
  std::uint64_t end = 0;
  std::uint64_t records = 0;   ///< end - start
  std::uint64_t bytes = 0;     ///< of segments, as stored
  std::uint64_t segments = 0;  ///< the open one included
};

/// Runs once, normally on a thread of the store. There it must be quick and must not wait for the store: a call that
/// would do so aborts the program with a message. For an error that is known at once (the store is closed, the topic
/// removed, the batch empty or too large, earlier records were lost) it runs on the caller's thread before
/// append_async() returns. So do not call append_async() while holding a lock that the callback acquires.
using AppendDone = std::move_only_function<void(Result<std::uint64_t>)>;

/// A named position in a topic that survives restarts. Copies, and cursors of the same name, share one position: each
/// record is delivered once.
class Cursor {
 public:
  /// Returns the next record and advances; empty at the end of the topic. Skips records deleted by retention or trim.
  Result<std::optional<OwnedRecord>> next();
  /// As next(), without advancing.
  Result<std::optional<OwnedRecord>> peek();
  /// The next records, up to about `max_bytes` but at least one when there is one. If they bring the cursor
  /// `persist_every` records past its written position, the new position is written once, before they are returned.
  Result<Records> next_batch(std::size_t max_bytes);

  std::uint64_t position() const;
  /// Moves the cursor, and writes its position to disk before it returns. kOutOfRange outside the topic's [start, end].
  Status seek(std::uint64_t offset);
  /// Writes the position to disk now.
  Status commit();

 private:
  friend class Topic;
  Cursor(std::shared_ptr<embedded::Engine> engine, std::shared_ptr<embedded::Topic> topic,
         std::shared_ptr<embedded::CursorState> state);
  std::shared_ptr<embedded::Engine> engine_;
  std::shared_ptr<embedded::Topic> topic_;
  std::shared_ptr<embedded::CursorState> state_;
};

/// One topic. Cheap to copy. After remove_topic() its calls return kNotFound, after close() kClosed.
class Topic {
 public:
  const std::string& name() const;

  /// Returns the record's offset. Fsync says how durable the record is by then. With a policy weaker than kAlways it
  /// may return the error of an earlier append.
  Result<std::uint64_t> append(std::string_view value);
  Result<std::uint64_t> append(const Record& record);
  /// Appends all records or none, even in a crash, and returns the offset of the first. Needs at least one record.
  Result<std::uint64_t> append_batch(std::span<const Record> records);
  /// As append_batch(), but returns as soon as the records are copied; `done` runs when append_batch() would return.
  /// Like append(), it waits while Options::staging_bytes is used up; inside a `done` it fails with kUnavailable
  /// instead.
  void append_async(std::span<const Record> records, AppendDone done);
  /// As append_async(), but never waits: kUnavailable while the staging memory is full. After an error nothing is
  /// appended, and `done` does not run.
  Status try_append(std::span<const Record> records, AppendDone done);

  /// Whole records from `offset` on, up to about `max_bytes` but at least one when there is one; empty at the end.
  /// kOutOfRange before the start or past the end.
  Result<Records> read(std::uint64_t offset, std::size_t max_bytes) const;
  /// Reads the topic in order, prefetching while the caller works. For long scans.
  Reader reader(std::uint64_t offset, std::size_t chunk_bytes = std::size_t{1} << 20) const;

  /// Returns the cursor with this name; creates it at the start of the topic if there is none.
  Result<Cursor> cursor(std::string_view name, const CursorOptions& options = {});
  /// Remaining handles of the cursor return kNotFound from then on.
  Status remove_cursor(std::string_view name);

  Result<TopicStats> stats() const;
  /// Closes the open segment: the next append begins a new one. Retention and trim can then delete the existing
  /// records.
  Status seal();
  /// Makes everything before `offset` (or the end, if that is less) unreadable, and frees the disk space of the
  /// segments that hold nothing else. Durable when it returns.
  Status trim(std::uint64_t offset);
  /// The retention is durable when the call returns. It is applied at once and from then on.
  Status set_retention(const Retention& retention);
  Result<Retention> retention() const;

 private:
  friend class Store;
  Topic(std::shared_ptr<embedded::Engine> engine, std::shared_ptr<embedded::Topic> topic);
  std::shared_ptr<embedded::Engine> engine_;
  std::shared_ptr<embedded::Topic> topic_;
};

/// A directory of topics. Move only; the destructor closes.
class Store {
 public:
  /// Opens an existing store, or creates one. After a crash it replays the write-ahead logs: seconds at most, whatever
  /// the amount of data. kConflict when the directory is open; kCorrupt when the store's own catalog is damaged,
  /// missing or older than its segments: no record is deleted then.
  static Result<Store> open(const Options& options);

  Store(Store&&) noexcept;
  Store& operator=(Store&&) noexcept;
  ~Store();

  /// Returns the topic; creates it durably if there is none. A name is 1 to kMaxNameBytes bytes.
  Result<Topic> topic(std::string_view name, const TopicOptions& options = {});
  /// kNotFound when there is none.
  Result<Topic> find_topic(std::string_view name) const;
  std::vector<std::string> topics() const;  ///< sorted
  /// Removes the topic with its records and cursors; the disk space is free when it returns.
  Status remove_topic(std::string_view name);

  /// Everything appended before the call, by any thread under any Fsync, is on the disk when it returns.
  Status sync();
  /// Damage found when the directory was opened, one sentence each: file, position, what was done about it.
  const std::vector<std::string>& damage() const;

  /// Syncs, writes cursors, unlocks the directory. Waits for calls in flight. Returns the first error; the store is
  /// closed in any case. A second call has no effect.
  Status close();

 private:
  friend struct embedded::Opener;
  explicit Store(std::shared_ptr<embedded::Engine> engine);
  std::shared_ptr<embedded::Engine> engine_;
};

enum class LogLevel : std::uint8_t { kInfo, kWarning, kError };

/// From now on the log lines of all stores and clients of the process go to `take`, and not to stderr; an empty `take`
/// sends them to stderr again. `take` runs on any thread, on several at a time, and must neither throw nor call a
/// store. It is never destroyed.
void set_log(std::function<void(LogLevel level, std::string_view line)> take);

}  // namespace walrus::store
