#include "metadata/state/transactions/transaction_table.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/planted_bug.h"
#include "metadata/state/budget.h"
#include "metadata/state/change_results.h"
#include "metadata/state/consumer_groups/consumer_group_table.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/transactions/transaction_index.h"

namespace walrus::metadata {
namespace {

bool is_producer(const ProducerEpoch& known, const TransactionalProducer& named) {
  return known.id.value() == named.id() && known.epoch == named.epoch();
}

/// Applies one change to one transactional id. All checks come before the first write.
class TransactionChange {
 public:
  /// `fresh`: a producer id that nobody has, in case one is needed.
  TransactionChange(Draft& draft, Version index, ProducerId fresh, const ChangeTransactions::Change& change)
      : draft_(draft),
        index_(index),
        fresh_(fresh),
        change_(change),
        named_(change.producer()),
        known_(draft.transactions().ids.find(named_.transactional_id())) {}

  Status apply() {
    using Change = ChangeTransactions::Change;
    switch (change_.kind_case()) {
      case Change::kInit:
        return init(change_.init());
      case Change::kAdd:
        return add(change_.add());
      case Change::kEnd:
        return end(change_.end());
      case Change::kAbort:
        return abort(change_.abort().serial());
      case Change::kMarked:
        return marked(change_.marked());
      case Change::kExpire:
        return expire(change_.expire().changed());
      case Change::KIND_NOT_SET:
        break;
    }
    return fail(ErrorCode::kInvalidArgument, "an empty change");
  }

 private:
  Status init(const ChangeTransactions::Init& init) {
    if (!known_) {
      WALRUS_TRY(make_space_for_id());
    } else if (init.resumes() && !from_previous() && !is_producer(known_->producer, named_)) {
      return fail(ErrorCode::kProducerFenced);
    }
    const bool repeated = init.resumes() && from_previous();
    TransactionalId& id = accept();
    if (!known_) {
      id.producer = {.id = fresh_};
    } else if (!repeated) {
      decide(id, Outcome::kAbort, init.resumes() || !planted(PlantedBug::kInitKeepsEpoch));
      if (!init.resumes()) id.previous.reset();  // another instance: the old one is fenced permanently
    }
    id.timeout_ms = init.timeout_ms();
    id.last_outcome = Outcome::kNone;
    id.begun_ms = -1;
    return {};
  }

  /// At the limit that applies without Feature::kBudget, forgets the longest idle id in the new id's stripe.
  Status make_space_for_id() {
    const std::string& name = named_.transactional_id();
    if (name.empty() || name.size() > limits::kMaxTransactionalIdBytes) return fail(ErrorCode::kInvalidArgument);
    if (draft_.has(Feature::kBudget)) return check_growth(draft_, cost_of_transactional_id(name).bytes);
    const auto& ids = draft_.transactions().ids;
    if (ids.size < kFormerMaxTransactionalIds) return {};
    const auto rank = [](const auto& id) { return std::pair(!id->unfinished.empty(), id->changed); };
    std::shared_ptr<const TransactionalId> oldest;
    for (const auto& [key, id] : ids.stripe(TransactionalIds::stripe_of(name))) {
      if (!oldest || rank(id) < rank(oldest)) oldest = id;
    }
    if (!oldest || !oldest->unfinished.empty()) {
      return fail(ErrorCode::kOverloaded, fmt::format("{} transactional ids are in use", ids.size));
    }
    erase_id(draft_, *oldest->name);
    return {};
  }

  Status add(const ChangeTransactions::Add& add) {
    WALRUS_TRY(check_producer(known_.get(), named_));
    if (!draft_.has(Feature::kFirstAddAnywhere) || has_begun_since_init()) WALRUS_TRY(check_origin());
    WALRUS_TRY(check_limits(add));
    TransactionalId& id = accept();
    if (id.open() == nullptr) begin(id, add.time_ms());
    for (const std::uint64_t number : add.partitions()) {
      const PartitionId partition(number);
      if (!id.open()->has(partition)) {
        list_in_partition(draft_, id, partition, draft_.find_partition(partition)->last().id);
      }
    }
    if (add.has_group() && std::ranges::count(id.open()->groups, add.group()) == 0) {
      draft_.for_writing(id.unfinished.back()).groups.push_back(add.group());
      ++draft_.transactions_for_writing().entries;
    }
    return {};
  }

  Status check_limits(const ChangeTransactions::Add& add) const {
    const Transaction* const open = known_->open();
    if (open == nullptr && known_->unfinished.size() >= limits::kMaxUnfinishedTransactions) {
      return fail(ErrorCode::kOverloaded, "too many earlier transactions of the producer wait for their markers");
    }
    const bool new_group = add.has_group() && (open == nullptr || std::ranges::count(open->groups, add.group()) == 0);
    if (add.group().size() > kMaxConsumerGroupBytes ||
        (new_group && open != nullptr && open->groups.size() >= limits::kMaxTransactionGroups)) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("a transaction has up to {} groups, with names of {} bytes",
                                                           limits::kMaxTransactionGroups, kMaxConsumerGroupBytes));
    }
    std::size_t entries = draft_.transactions().entries + (new_group ? 1 : 0);
    for (const std::uint64_t number : add.partitions()) {
      const PartitionId partition(number);
      const PartitionPtr found = draft_.find_partition(partition);
      if (!found) return fail(ErrorCode::kTopicNotFound);
      if (!found->topic->mirror.empty()) return fail(wrong_writer(*found->topic));  // its marker would take an offset
      if (open != nullptr && open->has(partition)) continue;
      ++entries;
      const PartitionTransactionsPtr there = draft_.transactions().partitions.find(partition);
      if (there && there->listed.size() >= limits::kMaxPartitionTransactions) {
        return fail(ErrorCode::kOverloaded, "too many unfinished transactions in the partition");
      }
    }
    if (entries <= limits::kMaxTransactionEntries) return {};
    return fail(ErrorCode::kOverloaded, "too many partitions in unfinished transactions");
  }

  void begin(TransactionalId& id, std::int64_t time_ms) {
    Transaction& transaction = add_transaction(draft_, id);
    transaction.producer = id.producer;
    transaction.serial = ++id.serial;
    id.begun = index_;
    id.begun_ms = time_ms;
    id.previous.reset();
  }

  Status end(const ChangeTransactions::End& end) {
    const Outcome outcome = end.commit() ? Outcome::kCommit : Outcome::kAbort;
    if (end.raises_epoch() && from_previous() && known_->last_outcome != Outcome::kNone) {
      if (known_->last_outcome == outcome) return {};  // a retry
      return fail(known_->aborted_by_cluster ? ErrorCode::kProducerFenced : ErrorCode::kInvalidTransactionState);
    }
    WALRUS_TRY(check_producer(known_.get(), named_));
    WALRUS_TRY(check_origin());
    // Without an open transaction, a client of protocol v1 may repeat the last end. A client of v2 may abort, since it
    // cannot know whether a transaction has begun.
    if (known_->open() == nullptr && outcome != (end.raises_epoch() ? Outcome::kAbort : known_->last_outcome)) {
      return fail(ErrorCode::kInvalidTransactionState, "no transaction is open");
    }
    decide(accept(), outcome, end.raises_epoch());
    return {};
  }

  Status abort(std::uint64_t serial) {
    if (from_previous() && known_->aborted_by_cluster && known_->serial == serial) return {};  // a repetition
    WALRUS_TRY(check_producer(known_.get(), named_));
    if (known_->open() == nullptr || known_->serial != serial || planted(PlantedBug::kTimeoutAbortsNothing)) {
      return fail(ErrorCode::kInvalidTransactionState, "the transaction has ended");
    }
    TransactionalId& id = accept();
    decide(id, Outcome::kAbort, true);
    id.aborted_by_cluster = true;
    return {};
  }

  /// Ends the open transaction, if there is one.
  void decide(TransactionalId& id, Outcome outcome, bool raises_epoch) {
    const auto next_epoch = static_cast<std::uint16_t>(id.producer.epoch + (raises_epoch ? 1 : 0));
    if (id.open() != nullptr) {
      Transaction& transaction = draft_.for_writing(id.unfinished.back());
      transaction.outcome = outcome;
      transaction.marker_epoch = next_epoch;
      list_outcome(draft_, transaction);
      draft_.transactions_for_writing().entries -= transaction.groups.size();
      for (const std::string& group : std::exchange(transaction.groups, {})) {
        end_pending_positions(draft_, index_, group, id.producer.id, outcome);
      }
      if (transaction.partitions.empty()) finish_transaction(draft_, id, transaction.serial);
    }
    id.last_outcome = outcome;
    id.aborted_by_cluster = false;
    if (!raises_epoch) return;
    id.previous = id.producer;
    // The highest epoch is for markers only.
    id.producer = next_epoch < kMaxProducerEpoch ? ProducerEpoch{id.producer.id, next_epoch} : ProducerEpoch{fresh_};
  }

  Status marked(const ChangeTransactions::Marked& marked) {
    const PartitionId partition(marked.partition());
    const PartitionTransactionsPtr there = draft_.transactions().partitions.find(partition);
    const ListedTransaction* const listed = there ? there->find(ProducerId(named_.id()), marked.serial()) : nullptr;
    if (listed == nullptr) return {};  // a repetition
    if (listed->open()) return fail(ErrorCode::kInvalidTransactionState, "a marker of an open transaction");
    if (listed->outcome == Outcome::kAbort && marked.has_first()) {
      PartitionTransactions& to = partition_transactions_for_writing(draft_, partition);
      AbortEntries& aborts = draft_.for_writing(to.aborts);
      replace_stored(marked, aborts);
      aborts.push_back({{listed->producer.id, Offset(marked.first()), Offset(marked.marker())}});
      to.aborts_version = index_;
    }
    unlist(draft_, partition, *listed);
    return {};
  }

  /// Replaces the entries that are stored in the marker by one entry that points to the marker.
  static void replace_stored(const ChangeTransactions::Marked& marked, AbortEntries& aborts) {
    AbortEntry pointer{{.first = Offset(marked.marker()), .marker = Offset(marked.marker())}};
    std::size_t replaced = 0;
    for (const AbortEntryMessage& message : marked.stored()) {
      const AbortEntry entry = AbortEntry::read(message);
      replaced += std::erase(aborts, entry);
      pointer.first = std::min(pointer.first, entry.first);
      pointer.depth = std::max(pointer.depth, entry.depth + 1);
    }
    if (replaced > 0) aborts.push_back(pointer);
  }

  Status expire(Version changed) {
    if (known_ && known_->changed == changed && known_->unfinished.empty()) erase_id(draft_, *known_->name);
    return {};
  }

  bool from_previous() const { return known_ && known_->previous && is_producer(*known_->previous, named_); }

  /// Until a transaction begins, the epoch from the Init proves that a request belongs to no earlier transaction.
  /// aiokafka needs this: it opens the connection for its transactions before it sends the Init on another one.
  bool has_begun_since_init() const { return known_->open() != nullptr || known_->last_outcome != Outcome::kNone; }

  Status check_origin() const {
    if (!change_.has_origin()) return {};
    const ChangeTransactions::Origin& origin = change_.origin();
    const bool is_newest = origin.connection() == known_->connection ? origin.request() > known_->request
                                                                     : origin.connected_at() >= known_->requested;
    if (is_newest || planted(PlantedBug::kDelayedRequestCounts)) return {};
    code_probe<"a delayed request of a transaction is refused">();
    return fail(ErrorCode::kConflict, "a newer connection or request has used its transactional id");
  }

  /// Records that the change is accepted, and returns the id for writing.
  TransactionalId& accept() {
    TransactionalId& id = id_for_writing(draft_, named_.transactional_id());
    id.changed = index_;
    if (change_.has_origin()) {
      id.connection = change_.origin().connection();
      id.request = change_.origin().request();
      id.requested = index_;
    }
    return id;
  }

  Draft& draft_;
  const Version index_;
  const ProducerId fresh_;
  const ChangeTransactions::Change& change_;
  const TransactionalProducer& named_;
  const std::shared_ptr<const TransactionalId> known_;  // null: a new id. Not to be read after accept()
};

}  // namespace

Status change_transactions(Draft& draft, Version index, const ChangeTransactions& command, ChangeResults& results) {
  if (std::cmp_greater(command.changes_size(), kIdsOfACommand)) {
    return fail(ErrorCode::kInvalidArgument, "too many changes");
  }
  std::uint64_t number = 0;
  for (const ChangeTransactions::Change& change : command.changes()) {
    const Status status = TransactionChange(draft, index, kafka_producer_id(index, number++), change).apply();
    ChangeResults::Result& result = add_result(status, results);
    if (!status || (!change.has_init() && !change.has_end())) continue;
    const ProducerEpoch producer = draft.transactions().ids.find(change.producer().transactional_id())->producer;
    result.set_producer_id(producer.id.value());
    result.set_epoch(producer.epoch);
  }
  return {};
}

Status check_producer(const TransactionalId* id, const TransactionalProducer& producer) {
  if (id != nullptr && is_producer(id->producer, producer)) return {};
  const ProducerId named(producer.id());
  const bool was_its = id != nullptr && (id->producer.id == named || (id->previous && id->previous->id == named));
  return fail(was_its ? ErrorCode::kProducerFenced : ErrorCode::kUnknownProducer);
}

Status join_transaction(Draft& draft, Version index, const CommitOffsets::Change& change) {
  const auto id = draft.transactions().ids.find(change.transaction().transactional_id());
  WALRUS_TRY(check_producer(id.get(), change.transaction()));
  if (id->open() != nullptr && std::ranges::count(id->open()->groups, change.group()) > 0) return {};
  if (!change.adds_group()) {
    return fail(ErrorCode::kInvalidTransactionState, "the group was not added to the transaction");
  }
  ChangeTransactions::Change add;
  *add.mutable_producer() = change.transaction();
  add.mutable_add()->set_group(change.group());
  add.mutable_add()->set_time_ms(change.time_ms());
  return TransactionChange(draft, index, ProducerId(), add).apply();
}

}  // namespace walrus::metadata
