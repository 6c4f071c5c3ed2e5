// The part that the leader of a partition's open segment plays in transactions. The view says which transactions have
// the partition, and their outcome; the log says where they lie (producers/transaction_ranges.h).
//
// Happy path: check() lets a batch into its open transaction. When the view shows the outcome, follow() appends one
// marker, and reports it to Raft once it is on a quorum. No coordinator sends markers, so a marker cannot come late or
// get lost.
//
// The last stable offset is the first offset of the oldest transaction that is listed and not committed. So a commit is
// visible before its marker, and an abort only when the metadata have its range. A leader that inherits transactions
// first learns where they lie; until then it does not know that offset.
//
// Failure: what cannot be loaded, appended or reported is tried again by the next follow(). Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>

#include "io/callback_guard.h"
#include "producers/partition_producers.h"
#include "transactions/change_proposer.h"

namespace walrus::transactions {

class Participant {
 public:
  /// The open segment.
  struct Log {
    PartitionId partition;
    Epoch epoch;
    std::function<Result<Offset>(std::string marker)> append;
    std::function<Offset()> high_watermark;
    std::function<void()> last_stable_moved;
  };

  /// All references outlive the participant.
  Participant(io::Loop& loop, metadata::MetadataClient& metadata, producers::PartitionProducers& producers,
              ChangeProposer& proposer, Log log);

  /// Catches up with the view. May append markers.
  void follow();
  void on_high_watermark() {
    if (!unreported_.empty()) report_markers();
  }
  /// Nothing is to be retried.
  bool settled() const;

  /// Whether the next batch of a producer may be appended. kInvalidTransactionState, kOutOfSequence; kUnavailable if
  /// the view lags. REQUIRES: the producers are loaded; with a ticket, follow() has run in this turn of the loop.
  Status check(const ProducerStamp& stamp, const TransactionTicket& ticket) const;
  /// A batch with a ticket was appended.
  void note(Offset first);

  /// kUnavailable while watermarks() has only a lower bound of the last stable offset.
  Status knows_last_stable() const {
    return loading_ ? fail(ErrorCode::kUnavailable, "its open transactions are being read") : Status();
  }
  Watermarks watermarks(Offset high_watermark) const {
    return {.high = high_watermark,
            .last_stable = std::min(high_watermark, first_unstable_.value_or(high_watermark)),
            .aborts_version = listed_ ? listed_->aborts_version : 0};
  }
  /// The transactional id that holds the last stable offset back; empty if none does.
  std::string_view oldest_unstable() const;

 private:
  using Key = std::pair<ProducerId, std::uint64_t>;  // identifies a transaction: producer and serial number

  bool leads(const metadata::View& view) const;
  void follow_once();
  bool append_marker(const metadata::ListedTransaction& transaction);
  void report_markers();
  void report(const metadata::ListedTransaction& transaction, const producers::TransactionRanges::Closed& range);
  /// The first offset of the transaction, if committed readers cannot pass it yet.
  std::optional<Offset> unstable_from(const metadata::ListedTransaction& transaction) const;

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  producers::PartitionProducers& producers_;
  ChangeProposer& proposer_;
  const Log log_;
  metadata::PartitionTransactionsPtr listed_;  // as of the last follow(); may be null
  std::optional<Offset> first_unstable_;
  bool loading_ = false;   // the ranges of inherited transactions are being loaded
  bool complete_ = false;  // the last follow() has left nothing to retry
  bool following_ = false;
  std::map<Offset, Key> unreported_;  // markers that wait for a quorum
  std::set<Key> reported_;            // transactions whose Marked change is in flight
  std::optional<std::pair<Key, metadata::AbortEntries>>
      storing_;  // the unfinished marker that has entries of the abort index
  io::CallbackGuard guard_;
};

}  // namespace walrus::transactions
