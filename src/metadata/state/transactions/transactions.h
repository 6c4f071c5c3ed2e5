// The transactions of Kafka clients, by transactional id and by partition. Raft decides them; the leader of each
// partition writes the markers (docs/internals/paths/transaction.md).
//
// A transaction is *open* until it is decided, and *unfinished* until each of its partitions has its marker. Pure;
// immutable parts of a view (view.h).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/name_hash.h"
#include "base/transaction.h"
#include "metadata/state/partitions/segments.h"
#include "metadata/state/shared_map.h"

namespace walrus::metadata {

class AbortEntryMessage;
class TransactionalProducer;

enum class Outcome : std::uint8_t { kNone = 0, kCommit = 1, kAbort = 2 };

struct ProducerEpoch {
  ProducerId id;
  std::uint16_t epoch = 0;

  friend bool operator==(const ProducerEpoch&, const ProducerEpoch&) = default;
};

/// The producer in the form in which commands name it.
TransactionalProducer producer_message(std::string_view transactional_id, ProducerEpoch producer);

/// Orders the requests of a client in protocol v1, whose transactions all have the same epoch. A request is accepted if
/// it follows the last accepted one on the same connection, or if its connection is newer than that request.
struct RequestOrigin {
  std::uint64_t connection = 0;  ///< random
  std::uint64_t request = 0;     ///< counts the requests of the connection
  Version connected_at = 0;      ///< the node's metadata version at the connection's first request
};

struct TransactionHeader {
  ProducerEpoch producer;
  std::uint64_t serial = 0;  ///< counts the transactions of the id, from 1
  Outcome outcome = Outcome::kNone;
  std::uint16_t marker_epoch = 0;  ///< once decided

  bool open() const { return outcome == Outcome::kNone; }
  /// Producer ids only grow, so this is also the order of one id's transactions.
  std::pair<ProducerId, std::uint64_t> key() const { return {producer.id, serial}; }
  friend bool operator==(const TransactionHeader&, const TransactionHeader&) = default;
};

struct Transaction : TransactionHeader {
  std::vector<PartitionId> partitions = {};  ///< the partitions that lack its marker; sorted
  std::vector<std::string> groups = {};      ///< the groups whose offsets it commits; only while it is open

  bool has(PartitionId partition) const { return std::ranges::binary_search(partitions, partition); }
};

struct TransactionalId {
  std::shared_ptr<const std::string> name;
  ProducerEpoch producer = {};
  std::optional<ProducerEpoch> previous = {};  ///< may repeat its Init or End, until a transaction begins
  std::uint32_t timeout_ms = 0;
  Outcome last_outcome = Outcome::kNone;  ///< since the last Init
  bool aborted_by_cluster = false;        ///< the last transaction timed out, or an operator aborted it
  std::uint64_t serial = 0;               ///< the serial of the last transaction that has begun
  Version begun = 0;                      ///< the Raft index at which that transaction began
  std::int64_t begun_ms = -1;             ///< when it began, since the Unix epoch; only for display
  Version changed = 0;
  std::uint64_t connection = 0;  ///< of the last accepted request; see RequestOrigin
  std::uint64_t request = 0;
  Version requested = 0;
  std::vector<std::shared_ptr<const Transaction>> unfinished = {};  ///< oldest first; only the last can be open

  /// Null when there is none.
  const Transaction* open() const {
    return !unfinished.empty() && unfinished.back()->open() ? unfinished.back().get() : nullptr;
  }
  /// Kafka's name of the state: "Empty", "Ongoing", "PrepareCommit", "CompleteAbort" and so on.
  std::string_view state_name() const;
};

/// An unfinished transaction as one of its partitions lists it.
struct ListedTransaction : TransactionHeader {
  std::shared_ptr<const std::string> transactional_id;
  SegmentId from;  ///< the open segment when the partition was added; no earlier one has records of the transaction
};

/// An entry of a partition's index of aborted transactions (docs/internals/adr/0031). At depth 0 it is one aborted
/// range. Otherwise it stands for the entries that are stored in the marker at `marker`; they begin at `first` or
/// later, and have a lower depth.
struct AbortEntry : AbortedRange {
  std::uint32_t depth = 0;

  static AbortEntry read(const AbortEntryMessage& from);
  void write(AbortEntryMessage& to) const;
  friend bool operator==(const AbortEntry&, const AbortEntry&) = default;
};
using AbortEntries = std::vector<AbortEntry>;

struct PartitionTransactions {
  PartitionId partition;
  std::vector<ListedTransaction> listed = {};                                           ///< by key()
  std::shared_ptr<const AbortEntries> aborts = std::make_shared<const AbortEntries>();  ///< of finished transactions
  Version aborts_version = 0;  ///< when the last abort was added
  /// The Raft index at which a transaction with this partition was last committed, or finished in it. Recorded from
  /// Feature::kBudget on.
  Version settled = 0;

  std::span<const ListedTransaction> of(ProducerId producer) const;
  /// Null when it is not listed.
  const ListedTransaction* find(ProducerId producer, std::uint64_t serial) const;
};
using PartitionTransactionsPtr = std::shared_ptr<const PartitionTransactions>;

/// A SharedMap split into stripes, so that a copy is cheap at any size. The stripes are fixed for all
/// versions: they decide the order in a snapshot, and, without Feature::kBudget, which transactional id is forgotten at
/// the limit.
template <class Key, class Item>
struct StripedMap {
  static constexpr std::size_t kStripes = 127;
  using Stripe = SharedMap<Key, std::shared_ptr<const Item>>;

  std::array<std::shared_ptr<const Stripe>, kStripes> stripes;  ///< null: empty
  std::size_t size = 0;

  static std::size_t stripe_of(std::string_view name) { return name_hash(name) % kStripes; }
  static std::size_t stripe_of(PartitionId id) { return id.value() % kStripes; }
  const Stripe& stripe(std::size_t i) const {
    static const Stripe empty;
    return stripes[i] ? *stripes[i] : empty;
  }
  /// Null when there is none.
  std::shared_ptr<const Item> find(Key key) const { return stripe(stripe_of(key)).get(key); }
  void each(auto visit) const { each_changed({}, visit); }
  /// Visits the items that `before` lacks or has in another state.
  void each_changed(const StripedMap& before, auto visit) const {
    for (std::size_t i = 0; i < kStripes; ++i) {
      if (stripes[i] == before.stripes[i]) continue;
      stripe(i).each_changed(before.stripe(i), [&](const auto*, const auto& item) { visit(*item); });
    }
  }
};

/// A key points into the name of its item.
using TransactionalIds = StripedMap<std::string_view, TransactionalId>;

struct Transactions {
  TransactionalIds ids;
  SharedSet<std::string> unfinished;                          ///< the ids that have an unfinished transaction
  StripedMap<PartitionId, PartitionTransactions> partitions;  ///< all that have ever been in a transaction
  std::size_t entries = 0;                                    ///< partitions and groups of all unfinished transactions

  /// Visits the ids that have an unfinished transaction, by name.
  void each_unfinished(auto visit) const {
    for (const auto& [name, nothing] : unfinished) visit(*ids.find(name));
  }
};

}  // namespace walrus::metadata
