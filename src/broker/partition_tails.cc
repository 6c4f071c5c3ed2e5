#include "broker/partition_tails.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"

namespace walrus::broker {

namespace {

constexpr auto kRetryPause = std::chrono::milliseconds(100);
constexpr std::size_t kFirstCleanupSize = 16;
/// After this number of moves a reader has gone or is slow, and to follow the end costs more than its own requests.
constexpr std::size_t kMaxMovesWithoutWaiter = 4;

void remove_expired(std::vector<PartitionTails::Waiter>& waiters) {
  std::erase_if(waiters, [](const PartitionTails::Waiter& each) { return each.waiter.expired(); });
}

void notify_waiters(const std::vector<PartitionTails::Waiter>& waiters) {
  for (const PartitionTails::Waiter& each : waiters) {
    if (const auto waiter = each.waiter.lock()) waiter->on_tail_moved(each.index);
  }
}

}  // namespace

PartitionTails::PartitionTails(const QueueContext& context)
    : context_(context), contact_(context.metadata.subscribe_to_contact([this] {
        const metadata::Contact& contact = context_.metadata.contact();
        if (contact.state < metadata::Contact::State::kInDoubt && contact.unreachable.empty()) return;
        for (auto& [key, tail] : tails_) notify(tail);  // the ends that the waiters know may be out of date
      })) {}

std::optional<Watermarks> PartitionTails::known_end(const metadata::PartitionInfo& partition,
                                                    Isolation isolation) const {
  if (context_.leader.local(partition)) return context_.leader.local_watermarks(partition, isolation);
  const auto found = tails_.find({partition.id, isolation});
  return found == tails_.end() ? std::nullopt : found->second.end;
}

void PartitionTails::wait(PartitionId id, const std::string& partition, Isolation isolation, Offset beyond,
                          const std::optional<Watermarks>& at_end, Waiter waiter) {
  Tail& tail = tails_[{id, isolation}];
  if (at_end && (!tail.end || tail.end->high < beyond)) tail.end = at_end;
  add_waiter(tail, partition, isolation, beyond, std::move(waiter));
}

void PartitionTails::watch(const metadata::PartitionPtr& partition, Offset beyond, Waiter waiter) {
  if (context_.metadata.view()->find_partition(partition->id) != partition) return notify_waiters({std::move(waiter)});
  Tail& tail = tails_[{partition->id, Isolation::kReadUncommitted}];
  if (tail.watched && tail.watched != partition) notify(tail);  // on_change() has not seen this view yet
  tail.watched = partition;
  add_waiter(tail, partition->name, Isolation::kReadUncommitted, beyond, std::move(waiter));
}

void PartitionTails::add_waiter(Tail& tail, const std::string& partition, Isolation isolation, Offset beyond,
                                Waiter waiter) {
  if (!tail.watch) {
    tail.watch = std::make_shared<TailWatch>(context_, partition, isolation,
                                             [&tail](const auto& marks) { on_moved(tail, marks); });
    tail.stripe = metadata::View::stripe_of(partition);
    tail.cleanup_at = kFirstCleanupSize;
  }
  const bool is_lowest = tail.waiters.empty() || beyond < tail.lowest_awaited;
  tail.waiters.push_back(std::move(waiter));
  tail.moves = 0;
  if (is_lowest) {
    tail.lowest_awaited = beyond;
    tail.watch->wait_for_more(beyond);
  }
  if (tail.waiters.size() >= tail.cleanup_at) {
    remove_expired(tail.waiters);
    tail.cleanup_at = std::max(kFirstCleanupSize, 2 * tail.waiters.size());
  }
  if (!drop_unused_.armed()) drop_unused_ = context_.loop.after(limits::kMaxWatchWait, [this] { drop_unused(); });
}

void PartitionTails::notify(Tail& tail) {
  tail.end.reset();
  tail.watched.reset();
  notify_waiters(tail.waiters);
  tail.waiters.clear();
}

/// The notified readers need the new end, and will soon wait at it. So the watch goes on at once, which saves them
/// their own requests to the leader. It follows only one of the two watermarks, so it cannot keep them if they differ.
void PartitionTails::on_moved(Tail& tail, const std::optional<Watermarks>& marks) {
  notify(tail);
  if (!marks || ++tail.moves > kMaxMovesWithoutWaiter || marks->last_stable != marks->high) return;
  tail.end = marks;
  tail.watch->wait_for_more(marks->high);
}

void PartitionTails::retry(Waiter waiter) {
  retried_.push_back(std::move(waiter));
  if (!retry_.armed()) {
    retry_ = context_.loop.after(kRetryPause, [this] { notify_waiters(std::exchange(retried_, {})); });
  }
}

void PartitionTails::on_change(const ViewChange& change) {
  const metadata::ViewPtr view = context_.metadata.view();
  for (auto& [key, tail] : tails_) {
    if (!change.concerns(tail.stripe)) continue;
    tail.watch->on_change();
    if (tail.watched && view->find_partition(key.first) != tail.watched) notify(tail);
  }
}

void PartitionTails::drop_unused() {
  for (auto& [id, tail] : tails_) remove_expired(tail.waiters);
  std::erase_if(tails_, [](const auto& entry) { return entry.second.waiters.empty(); });
  if (!tails_.empty()) drop_unused_ = context_.loop.after(limits::kMaxWatchWait, [this] { drop_unused(); });
}

}  // namespace walrus::broker
