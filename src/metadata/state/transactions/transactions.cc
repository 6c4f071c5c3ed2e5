#include "metadata/state/transactions/transactions.h"

#include <algorithm>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

TransactionalProducer producer_message(std::string_view transactional_id, ProducerEpoch producer) {
  TransactionalProducer message;
  message.set_transactional_id(std::string(transactional_id));
  message.set_id(producer.id.value());
  message.set_epoch(producer.epoch);
  return message;
}

std::string_view TransactionalId::state_name() const {
  if (open() != nullptr) return "Ongoing";
  if (!unfinished.empty()) return unfinished.back()->outcome == Outcome::kCommit ? "PrepareCommit" : "PrepareAbort";
  if (last_outcome == Outcome::kNone) return "Empty";
  return last_outcome == Outcome::kCommit ? "CompleteCommit" : "CompleteAbort";
}

AbortEntry AbortEntry::read(const AbortEntryMessage& from) {
  return {{ProducerId(from.producer_id()), Offset(from.first()), Offset(from.marker())}, from.depth()};
}

void AbortEntry::write(AbortEntryMessage& to) const {
  to.set_producer_id(producer.value());
  to.set_first(first.value());
  to.set_marker(marker.value());
  to.set_depth(depth);
}

std::span<const ListedTransaction> PartitionTransactions::of(ProducerId producer) const {
  return std::ranges::equal_range(listed, producer, {}, [](const ListedTransaction& one) { return one.producer.id; });
}

const ListedTransaction* PartitionTransactions::find(ProducerId producer, std::uint64_t serial) const {
  const auto same_producer = of(producer);
  const auto found = std::ranges::find(same_producer, serial, &ListedTransaction::serial);
  return found == same_producer.end() ? nullptr : &*found;
}

const Transactions& View::transactions() const {
  static const Transactions none;
  return transactions_ ? *transactions_ : none;
}

std::optional<SegmentId> View::transaction_floor(const PartitionInfo& partition) const {
  const PartitionTransactionsPtr found = transactions_ ? transactions_->partitions.find(partition.id) : nullptr;
  if (!found || found->listed.empty()) return std::nullopt;
  return std::ranges::min_element(found->listed, {}, &ListedTransaction::from)->from;
}

Offset View::stable_base(const PartitionInfo& partition) const {
  const std::optional<SegmentId> floor = transaction_floor(partition);
  const SegmentInfo* const segment = floor ? partition.find(*floor) : nullptr;
  return (segment != nullptr ? *segment : partition.last()).base;
}

}  // namespace walrus::metadata
