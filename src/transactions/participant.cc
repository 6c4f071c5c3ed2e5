#include "transactions/participant.h"

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/planted_bug.h"
#include "sealed/abort_index.h"
#include "storage/transaction_batch.h"

namespace walrus::transactions {

using metadata::ListedTransaction;

Participant::Participant(io::Loop& loop, metadata::MetadataClient& metadata, producers::PartitionProducers& producers,
                         ChangeProposer& proposer, Log log)
    : loop_(loop), metadata_(metadata), producers_(producers), proposer_(proposer), log_(std::move(log)) {
  const metadata::ViewPtr view = metadata_.view();
  listed_ = view->transactions().partitions.find(log_.partition);
  loading_ = listed_ && !listed_->listed.empty();
  complete_ = !loading_;
  if (planted(PlantedBug::kLastStableIsGuessed)) loading_ = false;
  if (loading_) first_unstable_ = view->stable_base(*view->find_partition(log_.partition));
  // follow() is posted, not called, since the table may have been loaded within an append.
  producers_.on_loaded([this] {
    if (!complete_) loop_.post(guard_.wrap([this] { follow(); }));
  });
}

/// A leader that was replaced must not act on later decisions: its last stable offset could pass that of the next one.
bool Participant::leads(const metadata::View& view) const {
  const metadata::PartitionPtr partition = view.find_partition(log_.partition);
  return partition && partition->last().epoch == log_.epoch && partition->last().state == metadata::SegmentState::kOpen;
}

void Participant::follow() {
  const metadata::ViewPtr view = metadata_.view();
  metadata::PartitionTransactionsPtr listed = view->transactions().partitions.find(log_.partition);
  if (following_ || !listed || (complete_ && listed == listed_) || !leads(*view)) return;
  listed_ = std::move(listed);
  const std::optional<Offset> before = first_unstable_;
  following_ = true;
  follow_once();
  following_ = false;
  on_high_watermark();
  if (first_unstable_ != before) log_.last_stable_moved();
}

void Participant::follow_once() {
  complete_ = listed_->listed.empty() || producers_.load();
  if (!complete_) return;
  const bool inherited = std::exchange(loading_, false);
  first_unstable_.reset();
  if (producers_.table() == nullptr) return;
  const producers::TransactionRanges& ranges = producers_.table()->transactions();
  producers_.forget_finished(listed_.get());
  if (storing_ && listed_->find(storing_->first.first, storing_->first.second) == nullptr) storing_.reset();
  for (const ListedTransaction& transaction : listed_->listed) {
    if (const auto first = unstable_from(transaction)) {
      first_unstable_ = std::min(first_unstable_.value_or(*first), *first);
    }
  }
  for (const ListedTransaction& transaction : listed_->listed) {
    if (transaction.open() || reported_.contains(transaction.key())) continue;
    // After one marker has failed no other is appended, so the markers of a producer keep their order.
    code_probe<"a new leader writes the marker that the old one did not">(inherited &&
                                                                          ranges.closed(transaction) == nullptr);
    if (ranges.closed(transaction) == nullptr) complete_ = complete_ && append_marker(transaction);
    if (const auto* range = ranges.closed(transaction)) unreported_.emplace(range->marker, transaction.key());
  }
}

bool Participant::settled() const { return complete_ && unreported_.empty() && reported_.empty(); }

std::optional<Offset> Participant::unstable_from(const ListedTransaction& transaction) const {
  if (transaction.outcome == metadata::Outcome::kCommit || producers_.table() == nullptr) return std::nullopt;
  if (planted(PlantedBug::kAbortIsStableAtOnce) && !transaction.open()) return std::nullopt;
  const producers::TransactionRanges& ranges = producers_.table()->transactions();
  if (const auto* range = ranges.closed(transaction)) return range->first;
  // The open range belongs to the producer's oldest transaction without a marker.
  const auto lacks_marker = [&](const ListedTransaction& one) { return ranges.closed(one) == nullptr; };
  const bool is_oldest =
      std::ranges::find_if(listed_->of(transaction.producer.id), lacks_marker)->serial == transaction.serial;
  return is_oldest ? ranges.open(transaction.producer.id) : std::nullopt;
}

std::string_view Participant::oldest_unstable() const {
  if (!first_unstable_) return {};
  const auto found =
      std::ranges::find(listed_->listed, first_unstable_, [this](const auto& one) { return unstable_from(one); });
  return found == listed_->listed.end() ? std::string_view() : *found->transactional_id;
}

bool Participant::append_marker(const ListedTransaction& transaction) {
  const producers::TransactionRanges& ranges = producers_.table()->transactions();
  const bool commit = transaction.outcome == metadata::Outcome::kCommit;
  const bool may_store = !commit && !storing_ && ranges.open(transaction.producer.id);
  metadata::AbortEntries stored = may_store ? sealed::entries_to_store(*listed_->aborts) : metadata::AbortEntries();
  const std::string appendix = sealed::encode_abort_entries(stored);
  const Result<Offset> offset = log_.append(storage::marker_batch({.producer = transaction.producer.id,
                                                                   .epoch = transaction.marker_epoch,
                                                                   .commit = commit,
                                                                   .serial = storage::marker_serial(transaction.serial),
                                                                   .appendix = appendix},
                                                                  loop_.wall_ms()));
  if (!offset) return false;
  if (!stored.empty()) storing_ = {transaction.key(), std::move(stored)};
  return true;
}

void Participant::report_markers() {
  if (following_ || producers_.table() == nullptr) return;
  const Offset high_watermark = log_.high_watermark();
  while (!unreported_.empty() && unreported_.begin()->first < high_watermark) {
    const auto [producer, serial] = unreported_.extract(unreported_.begin()).mapped();
    const ListedTransaction* const transaction = listed_->find(producer, serial);
    if (transaction == nullptr) continue;
    if (const auto* range = producers_.table()->transactions().closed(*transaction)) report(*transaction, *range);
  }
}

void Participant::report(const ListedTransaction& transaction, const producers::TransactionRanges::Closed& range) {
  ChangeProposer::Change change;
  change.mutable_producer()->set_id(transaction.producer.id.value());
  metadata::ChangeTransactions::Marked& marked = *change.mutable_marked();
  marked.set_serial(transaction.serial);
  marked.set_partition(log_.partition.value());
  if (range.first) marked.set_first(range.first->value());
  marked.set_marker(range.marker.value());
  if (storing_ && storing_->first == transaction.key()) {
    for (const metadata::AbortEntry& entry : storing_->second) entry.write(*marked.add_stored());
  }
  reported_.insert(transaction.key());
  auto done = guard_.wrap([this, key = transaction.key()](const Result<metadata::ProducerEpoch>& result) {
    reported_.erase(key);
    if (!result) complete_ = false;
  });
  // Readers wait for an abort, and in protocol v1 the producer's next transaction waits, too.
  if (transaction.outcome == metadata::Outcome::kAbort || transaction.marker_epoch == transaction.producer.epoch) {
    return proposer_.propose(std::move(change), std::move(done));
  }
  proposer_.propose_later(std::move(change), std::move(done));
}

Status Participant::check(const ProducerStamp& stamp, const TransactionTicket& ticket) const {
  producers::ProducerTable& table = *producers_.table();
  const auto in_sequence = [&]() -> Status {
    return table.starts_too_late(stamp, ticket) && !planted(PlantedBug::kBatchOvertakesFailedOne)
               ? fail(ErrorCode::kOutOfSequence, "0 is the next")
               : Status();
  };
  if (!ticket) {
    if (!first_unstable_ || !table.transactions().open(stamp.id)) return in_sequence();
    return fail(ErrorCode::kInvalidTransactionState,
                "the producer has an open transaction, and the batch is not part of it");
  }
  const ListedTransaction* const transaction = listed_ ? listed_->find(stamp.id, ticket.serial) : nullptr;
  if (!complete_ || following_ || (transaction == nullptr && metadata_.view()->version() < ticket.version)) {
    return fail(ErrorCode::kUnavailable, "the partition's leader has not caught up with the transaction");
  }
  if (transaction == nullptr || !transaction->open() || transaction->producer.epoch != stamp.epoch) {
    code_probe<"a batch arrives after its transaction has ended">();
    if (planted(PlantedBug::kLateBatchIsAppended)) return {};
    return fail(ErrorCode::kInvalidTransactionState, "the transaction has ended");
  }
  return in_sequence();
}

void Participant::note(Offset first) {
  if (!first_unstable_) first_unstable_ = first;
}

}  // namespace walrus::transactions
