// An asynchronous client of a Walrus cluster. Every call returns a Pending at once, which a thread, a coroutine or a
// callback consumes (pending.h). Any node serves any topic. The client keeps a few connections, reconnects when one
// breaks, and tries the next address when a node does not respond.
//
// Requests for one partition use one connection, in the order of the calls, but a retried request goes behind later
// ones (a Producer keeps the order). A request that certainly was not executed (no leader, a node that is starting, a
// connection that broke before it was sent) is retried until request_timeout. After an unknown outcome only idempotent
// calls are retried (REGISTER, STATE, FETCH and other pure reads); PUT, APPEND, GET and other calls that consume
// records fail with kOutcomeUnknown. A Producer (producer.h) writes exactly once, and in batches.
//
// A long poll (a call with `wait`) starts after the calls before it, on a connection of its own, so that later calls do
// not wait for it. With invalid options, every call fails.
//
// Memory: requests wait in a queue of at most max_queued_bytes. A caller blocks while it is full; on the client's own
// thread (in callbacks and coroutines) the call fails with kOverloaded instead.
//
// Thread-safe. The destructor fails the calls in flight: with kNotSent, or with kOutcomeUnknown if already sent. New
// calls from their callbacks fail at once with kClosed, as do calls on a client that was moved from.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "walrus/client/endpoint.h"
#include "walrus/client/pending.h"
#include "walrus/client/records.h"
#include "walrus/client/result.h"
#include "walrus/client/security.h"

namespace walrus::client {

struct ClientOptions {
  std::vector<Endpoint> endpoints{};                  ///< at least one
  std::size_t connections = 2;                        ///< each with a thread of its own
  std::size_t max_queued_bytes = 32 << 20;            ///< limit on requests that have no reply yet
  std::chrono::milliseconds request_timeout{15'000};  ///< includes retries; a request's `wait` is added
  std::chrono::milliseconds connect_timeout{3'000};
  std::size_t max_frame_bytes = 65'536;  ///< max request size; above 64 KiB it is negotiated
  Resume resume{};                       ///< where coroutines and callbacks run; empty: on the client's threads
  bool nulls = false;  ///< asks the server which values are null (Record::null_value); else they read as empty
  Security security{};
  /// Max connections for long polls, each with a thread; opened on demand. Further long polls wait for each other.
  std::size_t waiting_connections = 128;
};

/// Limits of one reply.
struct FetchOptions {
  std::uint32_t max_records = 1'000'000;
  std::uint32_t max_bytes = 1 << 20;  ///< the first record is returned even if it is larger
  std::chrono::milliseconds wait{0};  ///< how long to wait for a record at the end of the partition
};

/// Limits of a group's READ.
struct ReadOptions {
  std::uint32_t max_records = 1'000'000;
  std::uint32_t max_bytes = 256 << 10;
  std::chrono::milliseconds wait{0};
  /// Whether reading advances the group. If false, the same records are returned again until commit().
  bool commit = true;
};

/// Limits of a LEASE from a work queue.
struct LeaseOptions {
  std::uint32_t max_records = 1;
  std::chrono::milliseconds wait{0};
  std::optional<std::chrono::milliseconds> visible{};  ///< duration of the lease; default: as set by QUEUE
  /// The worker is still processing other records. The call then fails with a conflict if the next record is at its
  /// last delivery attempt.
  bool busy = false;
};

struct TopicSummary {
  std::string name;
  std::uint32_t partitions = 1;
  std::uint32_t replicas = 0;  ///< the configured replication factor
};

struct TopicPage {
  std::vector<TopicSummary> topics;
  bool more = false;  ///< more topics follow this page
};

struct GroupSummary {
  std::string name;
  std::uint64_t offset = 0;     ///< of the next record that it reads
  std::uint64_t committed = 0;  ///< the durable position, where it resumes after a crash
  std::uint64_t lag = 0;        ///< records from `offset` to the end
};

class Client {
 public:
  explicit Client(ClientOptions options);
  /// "host1:9091,host2:9091", as parse_endpoints() accepts it.
  explicit Client(std::string_view addresses, ClientOptions options = {});
  /// Must not be called from one of this client's own callbacks or coroutines.
  ~Client();
  Client(Client&&) noexcept;
  Client& operator=(Client&&) noexcept;

  /// `options` as the server reads them: "replicas=3 segment_entries=100000".
  Pending<Result<void>> register_topic(std::string_view topic, std::string_view options = {});
  /// The topic's number of partitions. Other calls accept a partition's name as `topic` (partitions.h).
  Pending<Result<std::uint32_t>> partitions(std::string_view topic);
  /// Completes once the record is durable.
  Pending<Result<void>> put(std::string_view topic, std::string_view payload);
  /// Like put(), and returns the record's offset.
  Pending<Result<std::uint64_t>> append(std::string_view topic, std::string_view payload);
  /// Like append(), if the partition ends at `end`. Otherwise kServer: "unexpected end of the topic: …".
  Pending<Result<std::uint64_t>> expect(std::string_view topic, std::uint64_t end, std::string_view payload);
  /// The offset of the next record.
  Pending<Result<std::uint64_t>> end(std::string_view topic);
  /// Returns the offset from which Producers with a lower token are rejected. Writes without a token are unaffected.
  Pending<Result<std::uint64_t>> fence(std::string_view topic, std::uint64_t token);
  /// Deletes the oldest whole segments before this offset. Returns the first offset that is kept.
  Pending<Result<std::uint64_t>> trim(std::string_view topic, std::uint64_t before);
  /// Up to 1,000 topics whose names come after `after`, in order.
  Pending<Result<TopicPage>> topics(std::string_view after = {});
  /// The next record of the topic's shared cursor, or nothing when the topic is at its end.
  Pending<Result<std::optional<std::string>>> get(std::string_view topic);
  /// Reads records below the high watermark, from an offset, "earliest", "latest" or "@<milliseconds since 1970>".
  /// Moves no cursor.
  Pending<Result<Records>> fetch(std::string_view topic, std::string_view place, const FetchOptions& options = {});

  // Groups: named cursors that any number of clients share (docs/reference/text-protocol.md). If the reply to a read()
  // with `commit` is lost, the group may have advanced. To lose no records, read without it and commit afterwards.
  Pending<Result<Records>> read(std::string_view topic, std::string_view group, const ReadOptions& options = {});
  /// Durably marks the records before `next` as processed. Returns the group's position: `next` or later.
  Pending<Result<std::uint64_t>> commit(std::string_view topic, std::string_view group, std::uint64_t next);
  /// Moves the group forward or back to a position, written as for fetch(). Returns the offset.
  Pending<Result<std::uint64_t>> seek(std::string_view topic, std::string_view group, std::string_view place);
  Pending<Result<std::vector<GroupSummary>>> groups(std::string_view topic);

  // Work queues: a record is leased to one worker at a time until it is acknowledged; delivery is at least once.
  // `settings` as the server reads them: "visible=60000 tries=5 dead=jobs.dead". "off" makes it a plain group again.
  Pending<Result<void>> queue(std::string_view topic, std::string_view group, std::string_view settings);
  Pending<Result<Records>> lease(std::string_view topic, std::string_view group, const LeaseOptions& options = {});
  Pending<Result<void>> ack(std::string_view topic, std::string_view group, std::span<const std::uint64_t> offsets);
  /// Reports that a leased record failed (Record::tries identifies the attempt). It is redelivered after `delay`.
  Pending<Result<void>> nack(std::string_view topic, std::string_view group, const Record& record,
                             std::optional<std::chrono::milliseconds> delay = {});
  /// Extends the record's lease to `visible` from now.
  Pending<Result<void>> extend(std::string_view topic, std::string_view group, const Record& record,
                               std::chrono::milliseconds visible);

  /// JSON, as documented.
  Pending<Result<std::string>> state(std::string_view topic);
  Pending<Result<std::string>> metrics();

  /// Sends a raw request and returns the whole reply; ERR is an error here. `repeatable`: executing it twice is
  /// harmless. `wait`: how long the request asks the server to wait.
  Pending<Result<std::string>> call(std::string request, bool repeatable, std::chrono::milliseconds wait = {});

 private:
  class Impl;
  Impl& impl() const;

  std::unique_ptr<Impl> impl_;
};

}  // namespace walrus::client
