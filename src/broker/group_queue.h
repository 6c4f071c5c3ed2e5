// Requests of this node's clients about the groups of one partition, until the leader of its open segment has
// responded. Requests about one group are sent in the order in which they came. COMMITs that follow each other are
// joined into one call, and so are ACKs; if such a call is refused each request is sent by itself, so that one bad
// request does not fail the others.
//
// Failure: a request that was certainly not executed, or is idempotent, is delayed and retried. Loop thread only.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/delayed_requests.h"
#include "broker/partition_queue.h"

namespace walrus::broker {

class GroupQueue : public PartitionQueue, public std::enable_shared_from_this<GroupQueue> {
 public:
  GroupQueue(const QueueContext& context, std::string partition);

  void add(GroupRequest request);
  void pump() override;
  void on_change() override;
  /// The effect is permanent. A READ that is parked at the leader may still get records: it completes when the leader
  /// responds, within limits::kGroupReadTurn.
  void drop_unsent(const Error& error) override;
  bool empty() const override { return backlogs_.empty() && in_flight_ == 0; }

 private:
  using Done = decltype(GroupRequest::done);
  /// One call to the leader, and the requests that it is for: one, or several COMMITs or ACKs.
  struct Pending {
    protocol::Position position;  // a seek's target; resolved to an offset before the call is sent
    cursors::GroupCall call;
    std::shared_ptr<const cursors::Requester> requester;
    std::vector<Done> waiters = {};
    std::vector<cursors::GroupCall> joined = {};  // the call of each waiter, if there are several
    std::uint64_t number = 0;                     // in the order of arrival
    bool sent = false;                            // no other request may join it
    bool in_doubt = false;                        // an earlier attempt may have been executed
    io::TimePoint wait_until;                     // until when a READ or LEASE waits for records
    io::TimePoint deadline;
  };
  /// Requests about one group that were not sent.
  struct Backlog {
    std::deque<Pending> requests;
    bool resolving = false;  // the offset of a SEEK is being looked up
    bool delayed = false;    // a request is in delayed_, and goes first
    bool blocked() const { return resolving || delayed; }
  };

  static bool join(Pending& last, Pending& next);
  void split(Pending joined);
  static void insert(std::deque<Pending>& backlog, Pending request);
  void send_all(const std::string& group);
  void send_all_later(const std::string& group);
  void resolve(const std::string& group, const metadata::PartitionInfo& partition);
  void send(Pending next, const metadata::PartitionInfo& partition);
  void on_response(Pending request, Result<cursors::GroupResponse> response);
  static void finish(const Pending& request, const Result<cursors::GroupResponse>& result);
  static void drop(const Pending& request, const Error& error);
  void delay(Pending request);
  std::chrono::milliseconds left_to_wait(const Pending& request) const;

  QueueContext context_;
  const std::string partition_;
  std::map<std::string, Backlog, std::less<>> backlogs_;  // by group; blocked, or with requests
  DelayedRequests<Pending> delayed_;
  std::uint64_t next_number_ = 0;
  std::size_t in_flight_ = 0;
};

}  // namespace walrus::broker
