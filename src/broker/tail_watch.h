// Tells the readers that wait at the end of a partition when it has more records. The leader of the open segment, here
// or on another node, is sent one query (WATCH) for all readers of this node; it responds when the readable end
// moves, or after limits::kMaxWatchWait, and is then asked again. Nothing is asked while no reader waits.
//
// Failure: when a leader is lost the next one is asked, after a change of the view or a pause. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/known_partition.h"
#include "broker/partition_queue.h"
#include "broker/retry_timer.h"

namespace walrus::broker {

class TailWatch : public std::enable_shared_from_this<TailWatch> {
 public:
  /// Gets the watermarks if a leader on another node has just reported them.
  using Moved = std::function<void(const std::optional<Watermarks>&)>;

  TailWatch(const QueueContext& context, std::string partition, Isolation isolation, Moved moved);

  /// `moved` runs once the partition's readable end is past `beyond`, or earlier: readers that still wait then call
  /// again. It never runs before the call returns. A later call replaces an earlier one.
  void wait_for_more(Offset beyond);
  /// The view has changed: there may be another leader.
  void on_change();

 private:
  void send_query();
  void on_response(std::uint64_t query, const Result<Watermarks>& marks);
  void report(const std::optional<Watermarks>& marks = std::nullopt);
  std::optional<Watermarks> take_marks();

  QueueContext context_;
  KnownPartition partition_;
  const Isolation isolation_;
  Offset beyond_;
  const Moved moved_;
  bool is_awaited_ = false;
  bool in_flight_ = false;
  Epoch query_epoch_;                // of the leader that was asked last
  Offset query_beyond_;              // in the last query
  std::uint64_t query_ = 0;          // number of the last query; responses to earlier ones are ignored
  bool is_leader_remote_ = false;    // at the last query
  std::optional<Watermarks> marks_;  // for the next call of `moved_`
  Epoch marks_epoch_;
  RetryTimer retry_;
};

}  // namespace walrus::broker
