// The last batches of each idempotent producer of a partition. With them the leader recognizes a repeated batch and
// notices a missing one (I10).
//
// Happy path: the leader's check() finds that a batch is the next one of its producer. Each replica calls note() when
// it appends the batch.
//
// Bounds: limits::kMaxPartitionProducers producers, with the last limits::kProducerBatches batches of each. The
// producer with the oldest last batch is dropped first. A dropped producer must not write a batch twice, so the table
// has a horizon, a Raft index. Each dropped producer got its epoch before the horizon. A producer that is not in the
// table may begin only if it got its epoch later; an earlier one has to ask for a new epoch.
//
// Kafka producers (kafka_producer_ids.h) are kept separately, and have no horizon. A Kafka producer that is not in the
// table may begin with any sequence (refused_starts.h), so it must stay there for as long as it may send a batch again.
// The table knows when each wrote last; its owner decides who is forgotten, within limits::kMaxKafkaProducers.
//
// Pure. One thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>

#include "base/limits.h"
#include "base/producer.h"
#include "base/result.h"
#include "base/transaction.h"
#include "io/loop.h"
#include "producers/resumptions.h"
#include "producers/transaction_ranges.h"

namespace walrus::peer {
class ProducersReply;
}

namespace walrus::producers {

class ProducerTable {
 public:
  /// For note(), when a follower's view lacks the producer's epoch yet; see bound_registrations().
  static constexpr std::uint64_t kUnknownRegistration = UINT64_MAX - 1;

  explicit ProducerTable(std::uint64_t horizon = 0) : horizon_(horizon) {}

  /// Nothing if the batch is the next one of its producer; the offset of its first record if it was written before.
  /// `registered` is the Raft index at which the producer got its epoch. kProducerFenced, kUnknownProducer,
  /// kOutOfSequence, or kDuplicate (written before, but the table does not have that batch). `registered` does not
  /// matter for a Kafka producer.
  Result<std::optional<Offset>> check(const ProducerStamp& stamp, std::uint32_t records,
                                      std::uint64_t registered) const;

  /// The batch was appended at `first`, at the time `when`. A batch that is not after the producer's last is ignored.
  void note(const ProducerStamp& stamp, std::uint32_t records, Offset first, std::uint64_t registered,
            io::TimePoint when, std::int64_t timestamp_ms = -1, bool is_append_time = false);
  /// The LogAppendTime of the producer's batch at `first`, if the table has that batch and it has such a time.
  std::optional<std::int64_t> append_time_of(ProducerId id, Offset first) const;
  /// As in Kafka, a marker counts for the producer's last timestamp.
  void note_marker(ProducerId id, std::int64_t timestamp_ms);
  /// All producers of the noted batches got their epochs at this Raft index or before.
  void bound_registrations(std::uint64_t version);
  /// Forgets the batches from `end` on, the producers that have no others, all transactions and resumptions.
  void truncate(Offset end);
  /// The batch has a gap before it, and its producer has written nothing from `offset` on.
  bool skips_ahead_since(const ProducerStamp& stamp, Offset offset) const;

  std::size_t size() const { return registered_.by_id.size() + kafka_producers(); }
  std::size_t kafka_producers() const { return kafka_.by_id.size(); }
  bool knows(ProducerId id) const { return of_same_kind(id).by_id.contains(id); }
  /// The table does not know the producer, and the ticket does not let it begin with this sequence.
  bool starts_too_late(const ProducerStamp& stamp, const TransactionTicket& ticket) const {
    return ticket.starts_at_zero && stamp.sequence != 0 && !knows(stamp.id) &&
           (ticket.follows_unwritten || !transactions_.open(stamp.id));
  }
  /// Forgets the Kafka producer with the oldest last batch, unless that was written after `time`.
  bool forget_one_silent_since(io::TimePoint time);
  /// Repeats forget_one_silent_since(), a limited number of times. Returns how many producers it has forgotten.
  std::size_t forget_silent_since(io::TimePoint time);

  TransactionRanges& transactions() { return transactions_; }
  Resumptions& resumptions() { return resumptions_; }

  /// Encodes the table for another node or process, which has a different clock. read() returns kCorrupt if write()
  /// cannot have made the message.
  void write(peer::ProducersReply& to, io::TimePoint now) const;
  static Result<ProducerTable> read(const peer::ProducersReply& from, io::TimePoint now);

 private:
  struct Batch {
    std::uint32_t sequence = 0;
    std::uint32_t records = 0;
    Offset first;
  };
  using AppendTimes = std::array<std::int64_t, limits::kProducerBatches>;
  struct Producer {
    std::uint16_t epoch = 0;
    std::uint32_t next = 0;  // the sequence number that is expected next
    std::uint64_t registered = 0;
    std::size_t written = 0;  // number of batches; the ring has the last of them
    io::TimePoint last_time = {};
    std::int64_t last_timestamp_ms = -1;  // as the producer has set it; only shown
    std::array<Batch, limits::kProducerBatches> ring = {};
    std::shared_ptr<AppendTimes> append_times = {};  // null until a batch has one; copied when it is shared

    /// For the batch in this slot of the ring; -1: it has none.
    std::int64_t append_time(std::size_t slot) const { return append_times ? (*append_times)[slot] : -1; }
    void set_append_time(std::size_t slot, std::int64_t time_ms);
    std::size_t first_kept() const { return written - std::min(written, ring.size()); }
    const Batch& last() const { return ring[(written - 1) % ring.size()]; }
  };

  struct Producers {
    std::unordered_map<ProducerId, Producer> by_id;
    std::map<Offset, ProducerId> by_last_batch;

    const Producer& oldest() const { return by_id.at(by_last_batch.begin()->second); }
    void drop_oldest();
  };

  const Producers& of_same_kind(ProducerId id) const;

  std::uint64_t horizon_;  // of registered_
  Producers registered_;
  Producers kafka_;
  TransactionRanges transactions_;
  Resumptions resumptions_;
};

}  // namespace walrus::producers
