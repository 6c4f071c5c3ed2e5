// Requests of one partition, like STATE, that all get the same response from the leader of its open segment. One query
// is in flight at a time and serves all requests that came before it. A query changes nothing, so it is repeated until
// its requests time out. Loop thread only.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/held_requests.h"
#include "broker/partition_queue.h"

namespace walrus::broker {

/// `query` is the call of LeaderClient that gives the T.
template <class T, auto query>
class SharedQueryQueue : public PartitionQueue, public std::enable_shared_from_this<SharedQueryQueue<T, query>> {
 public:
  SharedQueryQueue(const QueueContext& context, std::string partition)
      : context_(context), partition_(std::move(partition)), waiting_(context.loop, [this] { on_change(); }) {}

  void add(ResultDone<T> done) { waiting_.add({std::move(done), context_.loop.now() + limits::kHeldRequestTimeout}); }

  void pump() override {
    if (ended()) return finish(waiting_.take_all(), fail(*ended()));
    if (waiting_.paused() || !in_flight_.empty() || waiting_.empty()) return;
    const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(partition_);
    if (!partition) return;
    in_flight_ = waiting_.take_all();
    (context_.leader.*query)(*partition,
                             [self = this->shared_from_this()](const Result<T>& result) { self->on_result(result); });
  }
  void on_change() override {
    waiting_.resume();
    pump();
  }
  void drop_unsent(const Error& error) override { finish(waiting_.take_all(), fail(error)); }
  bool empty() const override { return waiting_.empty() && in_flight_.empty(); }

 protected:
  const QueueContext context_;
  const std::string partition_;

 private:
  struct Request {
    ResultDone<T> done;
    io::TimePoint deadline;
  };

  static void finish(std::vector<Request> requests, const Result<T>& result) {
    for (Request& request : requests) request.done(result);
  }

  void on_result(const Result<T>& result) {
    std::vector<Request> requests = std::exchange(in_flight_, {});
    if (result) waiting_.cancel_retry();
    if (result || !may_resend(result.error().code)) {
      finish(std::move(requests), result);
      return pump();
    }
    waiting_.put_back(std::move(requests));
    std::vector<Request> expired = waiting_.take_expired(context_.loop.now());
    if (!waiting_.empty()) {
      waiting_.pause();
      waiting_.retry_later();
    }
    finish(std::move(expired), fail(no_leader_in_time()));
    pump();
  }

  HeldRequests<Request> waiting_;  // for the next query
  std::vector<Request> in_flight_;
};

using StateQueue = SharedQueryQueue<leader::PartitionState, &leader::LeaderClient::state>;

}  // namespace walrus::broker
