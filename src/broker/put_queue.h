// The writes to one partition that have arrived at this node and have not completed yet.
//
// Records gather in an open batch while the WAL (or the link to the leader) is busy, so that records that arrive
// together become one batch. A FinishedBatch is never merged.
//
// Batches go to the leader in order; several may be in flight. They are numbered within a stream, and a leader on
// another node accepts them only without a gap: once a batch is refused, all later ones are refused, too. Then the
// queue waits for the remaining responses and sends all refused batches again, in order, as a new stream to the leader
// of that moment. A batch of an idempotent producer is also sent again after an unknown outcome: the leader recognizes
// it. For a batch with an outcome_wait the leader finds out first whether it was stored, and is asked again if its
// reply gets lost.
//
// If the topic has a rate limit (max_bytes_per_second) the queue sends no faster. Clients get no response meanwhile,
// reach their own limits of requests in flight, and slow down.
//
// If the topic has a compression.type, the first batches of the queue are with the shard's Compressor. They keep their
// places, so none overtakes another.
//
// Loop thread only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/delayed_requests.h"
#include "broker/known_partition.h"
#include "broker/partition_queue.h"
#include "broker/put_batch.h"
#include "broker/write_throttle.h"
#include "storage/record_batch.h"

namespace walrus::broker {

class PutQueue : public PartitionQueue, public std::enable_shared_from_this<PutQueue> {
 public:
  PutQueue(const QueueContext& context, std::string partition);

  void add(std::string_view value, Waiter waiter);
  void add(FinishedBatch finished);
  /// While the WAL is busy, batches for a local leader keep growing; they are sent when it is writable again.
  void pump() override;
  void on_change() override;
  void drop_unsent(const Error& error) override;
  bool empty() const override { return !has_unsent() && in_flight_ == 0 && refused_.empty(); }
  bool has_unsent() const { return open_batch_ != nullptr || !ready_.empty(); }

 private:
  void close_open_batch();
  /// An empty batch whose clients wait from now on.
  PutBatchPtr fresh_batch(io::Duration timeout);
  void make_ready(PutBatchPtr batch);
  void start_stream();
  void compress_ahead(const metadata::TopicInfo& topic);
  bool compression_lags();
  bool may_send(const metadata::PartitionInfo& partition);
  void send_ready(const metadata::PartitionInfo& partition);
  void send(const metadata::PartitionInfo& partition, PutBatchPtr batch);
  void on_response(PutBatchPtr batch, Result<Offset> first);
  void ask_for_outcome(PutBatchPtr batch);
  /// While a batch waits for its outcome, makes the batches behind it time out as usual.
  void watch_delayed();
  void send_refused_again();
  void drop_expired();
  bool is_better_redirected(const PutBatch& refused, const metadata::PartitionInfo& partition) const;
  void follow_options(const metadata::PartitionInfo& partition);
  void drop_abandoned();
  void report_delays();
  bool waits_for_this_node();
  static void give_up(PutBatch& batch, const Error& error);
  bool knows_producer(const PutBatch& batch) const;
  void refresh_producers();

  QueueContext context_;
  KnownPartition partition_;
  TrafficCounter traffic_;
  std::uint64_t segment_entries_;  // no batch has more records
  storage::BatchBuilder open_;
  PutBatchPtr open_batch_;              // for the records in open_; null while there are none
  DelayedRequests<PutBatchPtr> ready_;  // complete, in order, not sent or to be sent again
  std::vector<PutBatchPtr> refused_;    // certainly not executed; sent again before ready_
  std::size_t in_flight_ = 0;
  std::size_t awaiting_outcome_ = 0;  // batches in flight that have an outcome_wait
  io::Timer delayed_check_;
  std::uint32_t min_insync_ = 1;
  leader::StreamPosition next_;  // of the next batch to send
  Epoch epoch_;                  // of the leader that the stream goes to
  bool pumping_ = false;
  bool waiting_for_wal_ = false;
  std::uint64_t reported_below_ = 0;  // the senders of the batches below this number know of their delay
  io::TimePoint stored_at_;           // last success; for some time after it no request times out
  WriteThrottle throttle_;
  static constexpr std::size_t kFirstAbandonedCheck = 64;
  std::size_t check_abandoned_at_ = kFirstAbandonedCheck;  // size of ready_ at which drop_abandoned() runs
  bool refreshing_producers_ = false;
  std::uint64_t next_number_ = 0;
  std::uint64_t compressed_below_ = 0;  // compress_ahead() has seen the batches below this number
  std::uint64_t refreshed_below_ = 0;   // the view is up to date on the producers of batches below this number
};

}  // namespace walrus::broker
