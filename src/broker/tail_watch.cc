#include "broker/tail_watch.h"

#include <utility>

namespace walrus::broker {

TailWatch::TailWatch(const QueueContext& context, std::string partition, Isolation isolation, Moved moved)
    : context_(context),
      partition_(context.metadata, std::move(partition)),
      isolation_(isolation),
      moved_(std::move(moved)),
      retry_(context.loop, [this] { send_query(); }) {}

void TailWatch::wait_for_more(Offset beyond) {
  beyond_ = beyond;
  is_awaited_ = true;
  if (!in_flight_ || beyond < query_beyond_) send_query();
}

void TailWatch::on_change() {
  if (!is_awaited_) return;
  const metadata::PartitionPtr partition = partition_.find();
  if (in_flight_ && partition && partition->last().epoch == query_epoch_) return;
  retry_.cancel();
  // The records that the readers wait for may be in a segment that this node did not know.
  report();
}

void TailWatch::send_query() {
  in_flight_ = false;
  if (!is_awaited_) return;
  const metadata::PartitionPtr partition = partition_.find();
  if (!partition) return report();
  in_flight_ = true;
  query_epoch_ = partition->last().epoch;
  query_beyond_ = beyond_;
  is_leader_remote_ = !context_.leader.local(*partition);
  context_.leader.await_end(*partition, isolation_, beyond_, limits::kMaxWatchWait,
                            [weak = weak_from_this(), query = ++query_](const Result<Watermarks>& marks) {
                              if (const auto self = weak.lock()) self->on_response(query, marks);
                            });
}

void TailWatch::on_response(std::uint64_t query, const Result<Watermarks>& marks) {
  if (query != query_) return;
  in_flight_ = false;
  if (!is_awaited_) return;
  if (!marks) return retry_.arm();
  retry_.cancel();
  if (marks->readable_end(isolation_) > beyond_) {
    report(*marks);
  } else {
    send_query();
  }
}

void TailWatch::report(const std::optional<Watermarks>& marks) {
  ++query_;
  in_flight_ = false;
  is_awaited_ = false;
  marks_ = is_leader_remote_ ? marks : std::nullopt;
  marks_epoch_ = query_epoch_;
  context_.loop.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->moved_(self->take_marks());
  });
}

std::optional<Watermarks> TailWatch::take_marks() {
  if (!marks_) return std::nullopt;
  const std::optional<Watermarks> marks = std::exchange(marks_, std::nullopt);
  const metadata::PartitionPtr partition = partition_.find();
  return partition && partition->last().epoch == marks_epoch_ ? marks : std::nullopt;
}

}  // namespace walrus::broker
