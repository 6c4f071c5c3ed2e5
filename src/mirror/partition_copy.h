// What a partition's leader knows of its copy: where it goes on, whether the source still has the same log, and what
// has to be reported. It decides when the partition stops. It sends and writes nothing. Loop thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/retry_delay.h"
#include "io/loop.h"
#include "metadata/state/mirrors/mirrors.h"
#include "mirror/batch_converter.h"
#include "mirror/source.h"

namespace walrus::mirror {

class PartitionCopy {
 public:
  /// How long a fault must last to stop the partition. So one broker with old metadata, or a bit that the network has
  /// flipped, stops nothing.
  static constexpr auto kDoubtTime = std::chrono::seconds(10);

  PartitionCopy(io::Loop& loop, const metadata::PartitionInfo& partition, const metadata::MirrorProgress& stored);

  const PartitionId id;
  const SourcePartition name;
  const Uuid source_id;
  const metadata::MirrorProgress& progress() const { return progress_; }
  /// Changes whenever the response to an earlier request must not be used any more.
  std::uint64_t generation() const { return generation_; }

  // This cluster.

  /// Takes note of a new segment, and of what an operator or another leader has stored.
  void follow(const metadata::PartitionInfo& partition, const metadata::MirrorProgress& stored);
  /// Call it when this node no longer copies the partition.
  void retire();
  /// The end of the log, with the appends in flight. Nothing while it is not known.
  std::optional<Offset> next() const { return next_; }
  /// True once for each generation in which the end is unknown. The caller then finds the end, and calls on_end() if
  /// the generation is still the same.
  bool begin_finding_end();
  void on_end(const Result<Offset>& end);
  void on_appended(Offset end) { next_ = end; }
  void on_committed(Offset end);
  void on_append_failed(const Error& error);
  std::size_t bytes_in_flight = 0;

  // The source.

  /// `topic` is null if the source does not list it.
  void on_described(const SourceTopic* topic);
  /// The broker that leads the partition at the source; -1 if unknown, until the next on_described().
  std::int32_t leader() const { return leader_; }
  std::int32_t leader_epoch() const { return leader_epoch_; }
  bool needs_leader() const { return leader_ < 0 && !progress_.stopped(); }
  bool is_due() const { return leader_ >= 0 && !progress_.stopped() && loop_.turn_time() >= retry_at_; }

  /// The source must have this epoch up to this offset, or it was truncated.
  struct EpochEnd {
    std::int32_t epoch;
    Offset end;
  };
  /// The epoch to check at the source. Nothing once it was checked with the present leader. REQUIRES: next().
  std::optional<EpochEnd> unchecked_epoch() const;
  /// REQUIRES: unchecked_epoch().
  void on_epoch_end(const kafka::OffsetForLeaderEpochResponse::Partition& response);
  /// Notes the id of the connection to the source's leader. On each new connection the last records are compared.
  void follow_connection(std::uint64_t connection);
  bool is_compared() const { return compared_; }
  /// `outcome` is the result of compare_last_records().
  void on_compared(const Status& outcome);
  /// The source has sent nothing, although it ends later and its response had room. True once that has lasted for
  /// kDoubtTime.
  bool on_nothing_sent();
  void note_throttle(bool throttled);
  /// Whether the batches may be appended. If so, their epochs have to be in the metadata first (is_recorded()).
  bool admit(const BatchConverter& converter, const std::vector<ConvertedBatch>& batches,
             const metadata::TopicInfo& topic, std::int64_t asked_ms);
  void note_source_end(Offset end) { progress_.set_source_end(end.value()); }
  /// After a Fetch without a fault, whose batches were appended.
  void on_fetched(Offset source_start, Offset source_end, std::int64_t asked_ms);
  /// next() is not among the source's offsets. Gives what to append, if the copy may go on without them.
  std::vector<ConvertedBatch> on_out_of_range(Offset source_start, Offset source_end, bool keeps_deleted);
  void count_skipped(Offset first, Offset end);

  /// The partition is tried again after a pause, with fresh metadata.
  void retry(std::string_view problem);
  /// Like retry(), but the partition stops if no Fetch succeeds within kDoubtTime.
  void retry_or_stop(std::string_view problem, bool diverged = false);

  // Reports.

  bool is_recorded(const metadata::MirrorProgress& stored) const;
  bool needs_report(const metadata::MirrorInfo& mirror, const metadata::MirrorProgress& stored) const;
  /// `level` is the cluster's metadata level.
  metadata::MirrorProgress report(const metadata::MirrorProgress& stored, std::uint32_t level);

 private:
  /// The source's high watermark at some time.
  struct Sample {
    std::int64_t time_ms;
    Offset end;
  };

  void forget_end();
  /// Notes that the tombstones which the copy still needs were at the source at `time_ms`.
  void note_tombstones(std::int64_t time_ms);
  bool may_have_missed_tombstones() const;
  void stop(std::string_view reason, bool diverged);
  void note_epochs(const std::vector<ConvertedBatch>& batches);

  io::Loop& loop_;
  const std::uint64_t writer_;
  metadata::MirrorProgress progress_;  // its revision is that of the last load
  Epoch segment_epoch_;
  std::uint64_t generation_ = 0;
  std::optional<Offset> next_;
  std::optional<std::uint64_t> finding_end_;  // the generation in which the search for the end began
  std::int32_t leader_ = -1;
  std::int32_t leader_epoch_ = -1;
  bool checked_ = false;
  std::uint64_t connection_ = 0;
  bool compared_ = false;            // the last records were compared over connection_
  std::uint64_t tombstone_life_ms_;  // the topic's delete.retention.ms
  std::vector<Sample> samples_;      // high watermarks that the copy has not reached: the oldest and the newest
  RetryDelay retry_delay_{std::chrono::milliseconds(50), std::chrono::seconds(2)};
  io::TimePoint retry_at_{};
  std::optional<io::TimePoint> failing_since_;
  std::optional<io::TimePoint> doubted_since_;
  std::optional<io::TimePoint> nothing_sent_since_;
  io::TimePoint fault_seen_at_{};  // when the fault behind doubted_since_ or nothing_sent_since_ was last seen
  std::optional<io::TimePoint> throttled_at_;
  std::optional<io::TimePoint> reported_at_;
  bool tried_ = false;
};
using CopyPtr = std::shared_ptr<PartitionCopy>;

}  // namespace walrus::mirror
