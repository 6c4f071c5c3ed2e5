// Where the unfinished transactions of a partition lie in it. This follows from the log alone: a producer's range
// begins with its first transactional batch after a marker, and ends with its next marker. Pure. One thread.
#pragma once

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

  /// The producer's first batch since its last marker.
  std::optional<Offset> open(ProducerId producer) const;
  /// Null while the log has no marker of the transaction.
  const Closed* closed(const metadata::TransactionHeader& transaction) const;

  /// Forgets the closed ranges of finished transactions. `listed` may be null.
  void forget_finished(const metadata::PartitionTransactions* listed);

  /// Forgets the open ranges that began before `floor`, or whose producer is not listed: their markers were lost.
  void forget_unlisted(const metadata::PartitionTransactions* listed, Offset floor);

  void write(peer::ProducersReply& to) const;
  static TransactionRanges read(const peer::ProducersReply& from);

 private:
  std::map<ProducerId, Offset> open_;
  std::map<std::pair<ProducerId, std::uint32_t>, Closed> closed_;  // by the serial number that the marker has
};

}  // namespace walrus::producers
