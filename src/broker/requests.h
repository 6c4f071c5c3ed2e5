// The requests that protocol front ends make to a broker, and how they get the results. Errors are those of the table
// in docs/reference/errors.md. Results come on the loop of the broker, possibly before the call has returned.
#pragma once

#include <any>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/counters.h"
#include "base/limits.h"
#include "cursors/group_call.h"
#include "cursors/requester.h"
#include "leader/append_conditions.h"
#include "leader/leader_client.h"
#include "protocol/read_requests.h"

namespace walrus::broker {

/// Receives the results of single-record calls, which are too frequent for a callback object each. The front end
/// chooses the `ticket` that identifies a call.
class RecordSink : public cursors::Requester {
 public:
  virtual void on_appended(std::uint64_t ticket, const Result<Offset>& offset) = 0;
  /// Nothing at the end of the partition. The value is valid only during the call.
  virtual void on_taken(std::uint64_t ticket, const Result<std::optional<std::string_view>>& value) = 0;
  /// Follows each run of results: they can be sent to the client now.
  virtual void flush() = 0;
  /// As ClientHandle::is_delayed. Any thread.
  virtual void on_delayed() {}
};

/// The sender of finished batches. It lives as long as its connection.
struct ClientHandle {
  /// Set while a batch waits for a leader or a rate limit, which is no sign of overload (io/admission.h). Any thread.
  mutable std::atomic<bool> is_delayed = false;
};

struct Waiter {
  std::shared_ptr<RecordSink> sink;
  std::uint64_t ticket = 0;
};

template <class T>
using ResultDone = std::move_only_function<void(const Result<T>&)>;

/// A batch that is written as it is, and never joined with others.
struct FinishedBatch {
  std::string bytes;
  leader::AppendConditions conditions = {};  ///< they go to the leader as they are
  /// Either `waiter` or `done` gets the offset of the first record.
  Waiter waiter = {};
  std::move_only_function<void(Result<Offset>)> done = {};
  /// When `client` expires, the batch is dropped if it still waits for the topic's rate limit or for a leader.
  std::optional<std::weak_ptr<const ClientHandle>> client = {};
  bool needs_min_insync = true;         ///< refused while the partition has fewer replicas than its min.insync.replicas
  PartitionId partition = {};           ///< kTopicNotFound if the partition was re-created since; none: any
  std::optional<FrontEnd> source = {};  ///< whose traffic it counts as; none for the node's own writes
  io::Duration timeout = limits::kLeaderWaitTimeout;  ///< how long it waits for a leader that stores it
};

struct Fetched {
  Offset from;                    ///< what the position of the request stood for
  leader::TailRead read;          ///< without batches if there are no records
  mutable std::any encoded = {};  ///< for the front end: equal fetches that have waited get the same Fetched
};

struct FetchRequest {
  protocol::FetchArguments arguments;
  std::move_only_function<void()> on_wait;  ///< called when the fetch begins to wait; it then needs hardly any memory
  ResultDone<Fetched> done;
};

/// A request about a cursor or a work queue.
struct GroupRequest {
  cursors::GroupCall call;
  protocol::Position position = {};  ///< unless it is an offset, it is resolved for GroupCall::set_position()
  std::shared_ptr<const cursors::Requester> requester;
  std::function<void(const Result<cursors::GroupResponse>&)> done;
};

}  // namespace walrus::broker
