// Writes many records, each exactly once, in batches.
//
// Happy path: send() copies the record into the open batch of its partition and returns. The producer's thread sends
// batches as soon as it can (records that arrive meanwhile form the next batch, so `linger` 0 adds no latency) and
// calls `done` with the record's offset once it is durable. flush() waits for all of them.
//
// Exactly once: batches carry the producer's id, its epoch and a sequence number per partition. A batch that is resent
// after a broken connection, a failover or a restart of nodes is stored once, and acknowledged with its original
// offset. The records of one partition keep the order of the send() calls.
//
// Failure: retriable errors are retried until delivery_timeout. Then a record that certainly was not stored fails with
// the last error or kNotSent, and any other with kOutcomeUnknown. An invalid record fails at once, without affecting
// others. A newer producer with the same name fences this one: everything fails with kFenced.
//
// Memory: at most max_buffered_bytes of records that are not durable yet; send() blocks while the buffer is full (on
// the producer's own thread it fails with kOverloaded). Thread-safe. `done` runs on the producer's thread and must not
// block; for a record that is rejected at once it runs on the caller's thread, before send() returns. Call flush()
// before the destructor: remaining records fail with kNotSent or kOutcomeUnknown, and a line on stderr counts them. A
// `done` that sends another record then gets kClosed.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "walrus/client/endpoint.h"
#include "walrus/client/pending.h"
#include "walrus/client/result.h"
#include "walrus/client/security.h"

namespace walrus::client {

struct ProducerOptions {
  std::vector<Endpoint> endpoints{};                    ///< at least one
  std::string name{};                                   ///< identifies the writer for fencing; empty: no fencing
  std::size_t batch_bytes = 48 * 1024;                  ///< a batch of this size is closed
  std::chrono::microseconds linger{0};                  ///< how long a smaller batch waits for more records
  std::size_t max_buffered_bytes = 32 << 20;            ///< limit on records that are not durable yet
  std::chrono::milliseconds delivery_timeout{120'000};  ///< since the batch opened and its partition last progressed
  std::chrono::milliseconds connect_timeout{3'000};
  std::chrono::milliseconds reply_timeout{15'000};  ///< max silence; half of delivery_timeout if that is less
  std::size_t max_frame_bytes = 65'536;             ///< max request size; above 64 KiB it is negotiated
  Security security{};
  /// Sent with each write. Once a partition requires a higher token (Client::fence()), everything fails with kFenced.
  std::optional<std::uint64_t> token{};
};

struct ProducerRecord {
  std::string_view value;
  std::optional<std::string_view> key{};
  std::vector<std::pair<std::string_view, std::string_view>> headers{};
  bool null_value = false;                     ///< null, not `value`: deletes the key in a compacted topic
  std::optional<std::int64_t> timestamp_ms{};  ///< since 1970; none: the time at which a node gets the record
  std::vector<std::size_t> null_headers{};     ///< the indexes of headers whose value is null
};

/// Reported for a record that an earlier attempt stored, when the cluster no longer knows its offset.
inline constexpr std::uint64_t kUnknownOffset = ~std::uint64_t{0};

class Producer {
 public:
  using Done = std::move_only_function<void(const Result<std::uint64_t>& offset)>;

  explicit Producer(ProducerOptions options);
  /// "host1:9091,host2:9091", as parse_endpoints() accepts it.
  explicit Producer(std::string_view addresses, ProducerOptions options = {});
  /// Must not be called from one of this producer's own `done` callbacks.
  ~Producer();
  Producer(Producer&&) noexcept;
  Producer& operator=(Producer&&) noexcept;

  void send(std::string_view topic, const ProducerRecord& record, Done done = {});
  /// Like send(), for a thread or a coroutine that waits for this one record.
  Pending<Result<std::uint64_t>> write(std::string_view topic, const ProducerRecord& record);

  /// Waits until every record sent so far is durable or has failed. Returns the first failure since the last flush() by
  /// any thread; with several threads, only `done` and write() report the outcome of a thread's own records. Batches
  /// stop lingering. Calling it from a `done` would deadlock, so that aborts the program.
  Result<void> flush();
  /// Like flush(), but returns kOutcomeUnknown after `timeout`; the records stay in flight.
  Result<void> flush(std::chrono::milliseconds timeout);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace walrus::client
