// The fetches of one partition for which "there are no records" must be certain: a quorum confirms the leader first.
// Any number run at a time, in no order.
//
//   add() → resolve the position → read_partition() → done
//                                    └ no records: wait in the PartitionReader, like Kafka's fetches
//
// Fetches that wait for the same records share one read there, and its bytes. When a fetch times out, the leader is
// asked once more.
//
// Failure: a read with a retriable error is delayed and retried. Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/delayed_requests.h"
#include "broker/partition_queue.h"
#include "broker/partition_reader.h"

namespace walrus::broker {

class FetchQueue : public PartitionQueue, public std::enable_shared_from_this<FetchQueue> {
 public:
  FetchQueue(const QueueContext& context, std::string partition);

  void add(FetchRequest request);
  void pump() override;
  void on_change() override;
  void drop_unsent(const Error& error) override;
  bool empty() const override { return fresh_.empty() && delayed_.empty() && waiting_.empty() && in_flight_ == 0; }

 private:
  using Requests = std::multimap<io::TimePoint, FetchRequest>;  // by the end of their wait
  using Range = std::pair<Offset, protocol::ReadBounds>;
  /// One read, and the requests that it is for.
  struct Fetch {
    protocol::Position position;
    protocol::ReadBounds bounds;
    Requests requests;
    io::TimePoint deadline;
  };
  struct Waiting {
    Requests requests;
    std::shared_ptr<const void> read;  // the PartitionReader cancels its read when this expires
  };

  Fetch fetch_of(const Range& range, Requests requests) const;
  void start(Fetch fetch);
  void on_read(Fetch fetch, Result<leader::TailRead> read);
  void delay(Fetch fetch, const Error& error);
  void wait(const Range& range, Requests requests);
  void on_waited(const Range& range, Result<PartitionReader::Part> part);
  /// Removes and returns the requests whose wait has timed out.
  Requests take_expired(Requests& requests) const;
  static void finish(Requests requests, const Result<Fetched>& result);

  QueueContext context_;
  const std::string partition_;
  std::vector<Fetch> fresh_;  // not started
  DelayedRequests<Fetch> delayed_;
  std::map<Range, Waiting> waiting_;
  std::size_t in_flight_ = 0;
};

}  // namespace walrus::broker
