// Writes many records, each exactly once, in batches.
//
// Happy path: send() copies the record into the open batch of its topic and returns; a thread of the producer sends
// batches as soon as it can (what gathers meanwhile is the next batch: `linger` 0 costs no latency) and calls `done`
// with the record's offset once it is durable. flush() waits for all of them.
//
// Exactly once: batches carry the producer's id, epoch and a sequence number per topic, so that one that is sent again
// after a broken connection, a failover or a restart of nodes is stored once, and answered with its first offset. The
// records of one topic keep the order of the send() calls.
//
// Failure: what passes by itself is tried again until delivery_timeout. Then a record that surely was not stored fails
// with the last error or kNotSent, one that may have been with kOutcomeUnknown. A record that no server would take
// fails alone, at once. With a name, a newer producer of the same name ends this one: everything fails with kFenced.
//
// Memory: at most max_buffered_bytes of records that are not durable yet; send() waits while there is no room (on the
// producer's own thread it fails with kOverloaded). Any thread; `done` runs on the producer's thread and must not
// block; that of a record which is refused at once runs on the caller's, before send() returns. The destructor ends the
// producer: call flush() first. What is left fails with kNotSent or kOutcomeUnknown, and a line on stderr counts it; a
// `done` that sends again then is told kClosed.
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
  std::string name{};                                   ///< who writes, for fencing; empty: nobody else is fenced
  std::size_t batch_bytes = 48 * 1024;                  ///< a batch that has so much is closed
  std::chrono::microseconds linger{0};                  ///< a batch with less waits so long for more
  std::size_t max_buffered_bytes = 32 << 20;            ///< of records that are not durable yet
  std::chrono::milliseconds delivery_timeout{120'000};  ///< since the record's batch was opened and its topic went well
  std::chrono::milliseconds connect_timeout{3'000};
  std::chrono::milliseconds reply_timeout{15'000};  ///< of silence; half of delivery_timeout where that is less
  std::size_t max_frame_bytes = 65'536;             ///< longest request; the server is asked for more than that
  Security security{};
  /// Goes with each write. Once a topic asks for a higher one (Client::fence()), everything fails with kFenced.
  std::optional<std::uint64_t> token{};
};

struct ProducerRecord {
  std::string_view value;
  std::optional<std::string_view> key{};
  std::vector<std::pair<std::string_view, std::string_view>> headers{};
  bool null_value = false;  ///< null, not `value`: deletes the key in a compacted topic
};

/// The offset of a record that was stored by an earlier try, when the cluster does not know its place any more.
inline constexpr std::uint64_t kUnknownOffset = ~std::uint64_t{0};

class Producer {
 public:
  using Done = std::move_only_function<void(const Result<std::uint64_t>& offset)>;

  explicit Producer(ProducerOptions options);
  /// "host1:9091,host2:9091", as parse_endpoints() takes it.
  explicit Producer(std::string_view addresses, ProducerOptions options = {});
  /// Not on its own thread: no `done` of its own may end it.
  ~Producer();
  Producer(Producer&&) noexcept;
  Producer& operator=(Producer&&) noexcept;

  void send(std::string_view topic, const ProducerRecord& record, Done done = {});
  /// The same for a thread or a coroutine that waits for this one record.
  Pending<Result<std::uint64_t>> write(std::string_view topic, const ProducerRecord& record);

  /// Waits until every record sent before is durable or has failed; the first failure since the last flush(), whichever
  /// thread called that: with several threads only `done` and write() tell each what became of its own records.
  /// Batches do not linger for it. In a `done` it would wait for itself: that ends the program.
  Result<void> flush();
  /// The same for `timeout` at most; then kOutcomeUnknown, and the records stay under way.
  Result<void> flush(std::chrono::milliseconds timeout);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace walrus::client
