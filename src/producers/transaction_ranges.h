// Where the unfinished transactions of a partition lie in it. This follows from the log alone: a producer's range
// begins with its first transactional batch after a marker, and ends with its next marker. Pure. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "metadata/state/transactions/transactions.h"

namespace walrus::peer {
class ProducersReply;
}

namespace walrus::producers {

class TransactionRanges {
 public:
  struct Closed {
    std::optional<Offset> first;  ///< none: the transaction has no batch here
    Offset marker;
  };

  void note_batch(ProducerId producer, Offset first) { open_.try_emplace(producer, first); }
  void note_marker(ProducerId producer, std::uint64_t serial, Offset offset);

  /// Undoes the batches and markers from `end` on.
  void truncate(Offset end);

  /// The producer's first batch since its last marker.
  std::optional<Offset> open(ProducerId producer) const;
  /// Null while the log has no marker of the transaction.
  const Closed* closed(const metadata::TransactionHeader& transaction) const;

  std::size_t closed_ranges() const { return closed_.size(); }

  /// Forgets the closed ranges of finished transactions whose markers lie before `end`. `listed` may be null.
  /// REQUIRES: `listed` is from a view that is newer than those markers; an older one may not list a transaction yet.
  void forget_finished(const metadata::PartitionTransactions* listed, Offset end);
  /// Forgets the open ranges that began before View::stable_base(): their markers were lost, or do not matter.
  void forget_open_before(Offset stable_base);
  /// Forgets the open ranges whose producer is not listed: their markers were lost. Only for a leader's view.
  void forget_unlisted(const metadata::PartitionTransactions* listed);

  void write(peer::ProducersReply& to) const;
  static TransactionRanges read(const peer::ProducersReply& from);

 private:
  std::map<ProducerId, Offset> open_;
  std::map<std::pair<ProducerId, std::uint32_t>, Closed> closed_;  // by the serial number that the marker has
};

}  // namespace walrus::producers
