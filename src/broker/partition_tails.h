// Where fetches wait for new records (long polling). Each partition has one TailWatch for each isolation level, shared
// by all reads that wait for it. The leader may be on this node or on another one.
//
// A Waiter is notified once, when there are records past its offset, and then removed. If its read completes or is
// cancelled first, the expired Waiter (24 bytes) stays in the list until the next cleanup. Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition_queue.h"
#include "broker/tail_watch.h"
#include "broker/view_change.h"

namespace walrus::broker {

class TailWaiter {
 public:
  virtual ~TailWaiter() = default;
  /// A partition that it waits for may have new records. It must not call the PartitionTails.
  virtual void on_tail_moved(std::uint32_t index) = 0;
};

class PartitionTails {
 public:
  struct Waiter {
    std::weak_ptr<TailWaiter> waiter;
    std::uint32_t index = 0;  ///< of the partition among those of the waiter
  };

  explicit PartitionTails(const QueueContext& context);

  const QueueContext& context() const { return context_; }
  /// Expires when the broker is destroyed; callbacks in flight must not use this object after that. Any thread.
  std::weak_ptr<const void> life() const { return life_; }

  /// The watermarks, without a request to another node. With a remote leader they are known only while the partition
  /// is watched, and may be slightly stale: wait() then notifies.
  std::optional<Watermarks> known_end(const metadata::PartitionInfo& partition, Isolation isolation) const;
  /// The waiter is notified once the partition has records past `beyond`, or spuriously; never before the call
  /// returns. `at_end`: what the leader has reported, if both watermarks were `beyond`.
  void wait(PartitionId id, const std::string& partition, Isolation isolation, Offset beyond,
            const std::optional<Watermarks>& at_end, Waiter waiter);
  /// As wait() for the high watermark, but the waiter is also notified once the view has anything but `partition`. That
  /// may be before the call returns.
  void watch(const metadata::PartitionPtr& partition, Offset beyond, Waiter waiter);
  /// Notifies the waiter after a short pause.
  void retry(Waiter waiter);

  void on_change(const ViewChange& change);

  /// Partitions that have waiters, or had some recently.
  std::size_t size() const { return tails_.size(); }

 private:
  struct Tail {
    std::shared_ptr<TailWatch> watch;
    std::size_t stripe = 0;               // stripe, from metadata::View::stripe_of()
    Offset lowest_awaited;                // the lowest offset that any waiter waits for
    std::optional<Watermarks> end = {};   // as last known, while `watch` waits for it to move
    metadata::PartitionPtr watched = {};  // as the waiters of watch() know it; null without any
    std::vector<Waiter> waiters = {};
    std::size_t moves = 0;       // since the last waiter was added
    std::size_t cleanup_at = 0;  // remove expired waiters when there are this many
  };

  using Key = std::pair<PartitionId, Isolation>;

  void add_waiter(Tail& tail, const std::string& partition, Isolation isolation, Offset beyond, Waiter waiter);
  static void notify(Tail& tail);
  static void on_moved(Tail& tail, const std::optional<Watermarks>& marks);
  void drop_unused();

  QueueContext context_;
  const std::shared_ptr<const void> life_ = std::make_shared<const int>();
  std::map<Key, Tail> tails_;
  std::vector<Waiter> retried_;
  io::Timer retry_;
  io::Timer drop_unused_;
  metadata::MetadataClient::Subscription contact_;
};

}  // namespace walrus::broker
