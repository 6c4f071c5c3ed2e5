#include "metadata/state/transactions/transaction_index.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "metadata/state/budget.h"

namespace walrus::metadata {
namespace {

template <class Key, class Item>
Item& item_for_writing(Draft& draft, StripedMap<Key, Item>& table, Key key) {
  auto& stripe = draft.for_writing(table.stripes[StripedMap<Key, Item>::stripe_of(key)]);
  if (stripe.find(key) == nullptr) ++table.size;
  return draft.for_writing(stripe, key);
}

template <class Key, class Item>
void erase_item(Draft& draft, StripedMap<Key, Item>& table, Key key) {
  draft.for_writing(table.stripes[StripedMap<Key, Item>::stripe_of(key)]).erase(key);
  --table.size;
}

auto listed_position(std::vector<ListedTransaction>& listed, const TransactionHeader& transaction) {
  return std::ranges::lower_bound(listed, transaction.key(), {}, &ListedTransaction::key);
}

void note_settled(Draft& draft, PartitionId partition) {
  if (draft.has(Feature::kBudget)) partition_transactions_for_writing(draft, partition).settled = draft.version();
}

void write_transaction(const Draft& draft, const Transaction& from, Snapshot::Transaction& to) {
  to.set_serial(from.serial);
  to.set_producer_id(from.producer.id.value());
  to.set_epoch(from.producer.epoch);
  to.set_marker_epoch(from.marker_epoch);
  to.set_outcome(static_cast<std::uint32_t>(from.outcome));
  for (const PartitionId partition : from.partitions) {
    to.add_partitions(partition.value());
    to.add_from_segments(
        draft.transactions().partitions.find(partition)->find(from.producer.id, from.serial)->from.value());
  }
  for (const std::string& group : from.groups) to.add_groups(group);
}

void write_id(const Draft& draft, const TransactionalId& from, Snapshot::TransactionalId& to) {
  to.mutable_producer()->set_transactional_id(*from.name);
  to.mutable_producer()->set_id(from.producer.id.value());
  to.mutable_producer()->set_epoch(from.producer.epoch);
  if (from.previous) {
    to.set_previous_id(from.previous->id.value());
    to.set_previous_epoch(from.previous->epoch);
  }
  to.set_timeout_ms(from.timeout_ms);
  to.set_last_outcome(static_cast<std::uint32_t>(from.last_outcome));
  to.set_aborted_by_cluster(from.aborted_by_cluster);
  to.set_serial(from.serial);
  to.set_begun(from.begun);
  to.set_begun_ms(from.begun_ms);
  to.set_changed(from.changed);
  to.set_connection(from.connection);
  to.set_request(from.request);
  to.set_requested(from.requested);
  for (const auto& transaction : from.unfinished) write_transaction(draft, *transaction, *to.add_unfinished());
}

bool is_outcome(std::uint32_t number) { return number <= static_cast<std::uint32_t>(Outcome::kAbort); }

bool restore_transaction(Draft& draft, const Snapshot::Transaction& from, TransactionalId& id) {
  const bool in_order = id.open() == nullptr && from.serial() <= id.serial &&
                        from.serial() > (id.unfinished.empty() ? 0 : id.unfinished.back()->serial);
  if (!in_order || !is_outcome(from.outcome()) || from.partitions_size() != from.from_segments_size()) return false;
  Transaction& transaction = add_transaction(draft, id);
  transaction.producer = {ProducerId(from.producer_id()), static_cast<std::uint16_t>(from.epoch())};
  transaction.serial = from.serial();
  transaction.outcome = static_cast<Outcome>(from.outcome());
  transaction.marker_epoch = static_cast<std::uint16_t>(from.marker_epoch());
  transaction.groups.assign(from.groups().begin(), from.groups().end());
  draft.transactions_for_writing().entries += transaction.groups.size();
  for (int i = 0; i < from.partitions_size(); ++i) {
    const PartitionId partition(from.partitions(i));
    const PartitionTransactions& there = partition_transactions_for_writing(draft, partition);
    if (there.find(transaction.producer.id, transaction.serial) != nullptr) return false;
    list_in_partition(draft, id, partition, SegmentId(from.from_segments(i)));
  }
  return true;
}

bool restore_id(Draft& draft, const Snapshot::TransactionalId& from) {
  const std::string& name = from.producer().transactional_id();
  if (draft.transactions().ids.find(name) || !is_outcome(from.last_outcome())) return false;
  TransactionalId& id = id_for_writing(draft, name);
  id.producer = {ProducerId(from.producer().id()), static_cast<std::uint16_t>(from.producer().epoch())};
  if (from.previous_id() != 0) {
    id.previous = {ProducerId(from.previous_id()), static_cast<std::uint16_t>(from.previous_epoch())};
  }
  id.timeout_ms = from.timeout_ms();
  id.last_outcome = static_cast<Outcome>(from.last_outcome());
  id.aborted_by_cluster = from.aborted_by_cluster();
  id.serial = from.serial();
  id.begun = from.begun();
  id.begun_ms = from.begun_ms();
  id.changed = from.changed();
  id.connection = from.connection();
  id.request = from.request();
  id.requested = from.requested();
  return std::ranges::all_of(from.unfinished(), [&](const auto& one) { return restore_transaction(draft, one, id); });
}

bool is_listed_everywhere(const Draft& draft, const Transaction& transaction) {
  return std::ranges::all_of(transaction.partitions, [&](PartitionId id) {
    const PartitionTransactionsPtr there = draft.transactions().partitions.find(id);
    const ListedTransaction* listed = there ? there->find(transaction.producer.id, transaction.serial) : nullptr;
    const PartitionPtr partition = draft.find_partition(id);
    return listed != nullptr && *listed == transaction && partition &&
           partition->segments.find(listed->from) != nullptr;
  });
}

}  // namespace

TransactionalId& id_for_writing(Draft& draft, std::string_view name) {
  const auto known = draft.transactions().ids.find(name);
  if (!known) draft.count(Table::kTransactionalIds, {}, cost_of_transactional_id(name));
  auto kept = known ? known->name : std::make_shared<const std::string>(name);
  TransactionalId& id = item_for_writing(draft, draft.transactions_for_writing().ids, std::string_view(*kept));
  id.name = std::move(kept);
  return id;
}

PartitionTransactions& partition_transactions_for_writing(Draft& draft, PartitionId partition) {
  PartitionTransactions& found = item_for_writing(draft, draft.transactions_for_writing().partitions, partition);
  found.partition = partition;
  return found;
}

void erase_id(Draft& draft, std::string_view name) {
  draft.count(Table::kTransactionalIds, cost_of_transactional_id(name), {});
  erase_item(draft, draft.transactions_for_writing().ids, name);
}

Transaction& add_transaction(Draft& draft, TransactionalId& id) {
  if (id.unfinished.empty()) draft.transactions_for_writing().unfinished[*id.name];
  return draft.for_writing(id.unfinished.emplace_back());
}

void finish_transaction(Draft& draft, TransactionalId& id, std::uint64_t serial) {
  id.unfinished.erase(std::ranges::find(id.unfinished, serial, &Transaction::serial));
  if (id.unfinished.empty()) draft.transactions_for_writing().unfinished.erase(*id.name);
}

void list_in_partition(Draft& draft, TransactionalId& id, PartitionId partition, SegmentId from) {
  Transaction& transaction = draft.for_writing(id.unfinished.back());
  transaction.partitions.insert(std::ranges::lower_bound(transaction.partitions, partition), partition);
  const TransactionHeader& header = transaction;
  auto& listed = partition_transactions_for_writing(draft, partition).listed;
  listed.insert(listed_position(listed, header), ListedTransaction{header, id.name, from});
  ++draft.transactions_for_writing().entries;
}

void list_outcome(Draft& draft, const Transaction& decided) {
  for (const PartitionId partition : decided.partitions) {
    ListedTransaction& listed = *listed_position(partition_transactions_for_writing(draft, partition).listed, decided);
    listed.outcome = decided.outcome;
    listed.marker_epoch = decided.marker_epoch;
    if (decided.outcome == Outcome::kCommit) note_settled(draft, partition);
  }
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the original is erased
void unlist(Draft& draft, PartitionId partition, ListedTransaction transaction) {
  auto& listed = partition_transactions_for_writing(draft, partition).listed;
  listed.erase(listed_position(listed, transaction));
  note_settled(draft, partition);
  --draft.transactions_for_writing().entries;
  TransactionalId& id = id_for_writing(draft, *transaction.transactional_id);
  const auto found = std::ranges::find(id.unfinished, transaction.serial, &Transaction::serial);
  auto& partitions = draft.for_writing(*found).partitions;
  partitions.erase(std::ranges::lower_bound(partitions, partition));
  if (partitions.empty() && !transaction.open()) finish_transaction(draft, id, transaction.serial);
}

void forget_partition_transactions(Draft& draft, PartitionId partition) {
  if (!draft.transactions().partitions.find(partition)) return;
  const auto& listed = partition_transactions_for_writing(draft, partition).listed;
  while (!listed.empty()) unlist(draft, partition, listed.back());
  erase_item(draft, draft.transactions_for_writing().partitions, partition);
}

void forget_old_aborts(Draft& draft, const PartitionInfo& partition) {
  const auto is_old = [&](const AbortEntry& entry) { return entry.marker < partition.segments.first_uncleaned().base; };
  const PartitionTransactionsPtr found = draft.transactions().partitions.find(partition.id);
  if (!found || std::ranges::none_of(*found->aborts, is_old)) return;
  std::erase_if(draft.for_writing(partition_transactions_for_writing(draft, partition.id).aborts), is_old);
}

void cut_aborts(Draft& draft, PartitionId partition, Offset end) {
  if (!draft.transactions().partitions.find(partition)) return;
  AbortEntries& aborts = draft.for_writing(partition_transactions_for_writing(draft, partition).aborts);
  std::erase_if(aborts,
                [end](const AbortEntry& entry) { return (entry.depth == 0 ? entry.first : entry.marker) >= end; });
  for (AbortEntry& entry : aborts) entry.marker = std::min(entry.marker, Offset(end.value() - 1));
}

void write_transactional_ids(const Draft& draft, std::size_t stripe, Snapshot& to) {
  for (const auto& [name, id] : draft.transactions().ids.stripe(stripe)) {
    write_id(draft, *id, *to.add_transactional_ids());
  }
}

void write_aborts(const Draft& draft, std::size_t stripe, Snapshot& to) {
  for (const auto& [partition, transactions] : draft.transactions().partitions.stripe(stripe)) {
    const PartitionTransactions& from = *transactions;
    Snapshot::PartitionAborts& written = *to.add_aborts();
    written.set_partition(from.partition.value());
    written.set_version(from.aborts_version);
    written.set_settled(from.settled);
    for (const AbortEntry& entry : *from.aborts) entry.write(*written.add_entries());
  }
}

Status restore_transactions(Draft& draft, const Snapshot& from) {
  for (const Snapshot::TransactionalId& id : from.transactional_ids()) {
    if (restore_id(draft, id)) continue;
    return fail(ErrorCode::kCorrupt, fmt::format("snapshot: transactional id {}", id.producer().transactional_id()));
  }
  for (const Snapshot::PartitionAborts& read : from.aborts()) {
    PartitionTransactions& to = partition_transactions_for_writing(draft, PartitionId(read.partition()));
    to.aborts_version = read.version();
    to.settled = read.settled();
    for (const AbortEntryMessage& entry : read.entries()) {
      draft.for_writing(to.aborts).push_back(AbortEntry::read(entry));
    }
  }
  return {};
}

std::string broken_transactions(const Draft& draft) {
  std::string broken;
  std::size_t partitions = 0;
  std::size_t groups = 0;
  draft.transactions().each_unfinished([&](const TransactionalId& id) {
    if (id.unfinished.empty()) broken = fmt::format("{} is listed with an unfinished transaction", *id.name);
    for (const auto& transaction : id.unfinished) {
      partitions += transaction->partitions.size();
      groups += transaction->groups.size();
      const bool sound = transaction->open() ? transaction.get() == id.open() && transaction->producer == id.producer
                                             : !transaction->partitions.empty() && transaction->groups.empty();
      if (sound && is_listed_everywhere(draft, *transaction)) continue;
      broken = fmt::format("transaction {} of {} does not fit its id or its partitions", transaction->serial, *id.name);
    }
  });
  std::size_t listed = 0;
  draft.transactions().partitions.each([&](const PartitionTransactions& one) {
    listed += one.listed.size();
    if (!draft.find_partition(one.partition)) {
      broken = fmt::format("transactions in the unknown partition {}", one.partition);
    }
  });
  const bool counted = listed == partitions && partitions + groups == draft.transactions().entries;
  return counted ? broken : "the partitions of transactions are counted wrongly";
}

}  // namespace walrus::metadata
