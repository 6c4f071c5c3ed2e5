#include "node/forgotten_transactions.h"

#include <map>

#include "base/producer.h"
#include "metadata/state/transactions/transactions.h"
#include "storage/transaction_batch.h"

namespace walrus::node {
namespace {

/// Whether a batch after the producer's last marker cannot belong to a transaction that has finished. If it can, the
/// marker may be what the disk has lost, which does no harm.
bool is_after_last_end(const metadata::TransactionalId& id, const storage::LoggedTransaction& logged) {
  if (logged.epoch != id.producer.epoch) return false;
  const bool epoch_is_new = id.last_outcome == metadata::Outcome::kNone || id.previous.has_value();
  const std::uint64_t last_ended = id.open() != nullptr ? id.serial - 1 : id.serial;
  return epoch_is_new || logged.marker_serial == storage::marker_serial(last_ended);
}

bool has_forgotten(const metadata::View& view, const metadata::TransactionalId& id, PartitionId partition,
                   const storage::LoggedTransaction& logged) {
  if (logged.epoch > id.producer.epoch) return true;
  const std::uint64_t first_undecided = id.open() != nullptr ? id.serial : id.serial + 1;
  if (logged.marker_serial && *logged.marker_serial >= first_undecided) return true;
  const metadata::PartitionTransactionsPtr there = view.transactions().partitions.find(partition);
  const bool is_listed = there && !there->of(id.producer.id).empty();
  return logged.ends_with_batch && !is_listed && is_after_last_end(id, logged);
}

}  // namespace

std::string find_forgotten_transaction(const metadata::View& view, const storage::LoggedTransactions& logged) {
  if (logged.empty()) return {};
  std::map<ProducerId, const metadata::TransactionalId*> ids;
  view.transactions().ids.each([&](const metadata::TransactionalId& id) { ids[id.producer.id] = &id; });
  for (const auto& [key, transaction] : logged) {
    const auto& [segment, producer] = key;
    const metadata::PartitionPtr partition = view.find_partition(segment.partition);
    // An earlier segment may be a copy, or be from before --force-new-cluster.
    if (!partition || partition->last().id != segment.segment) continue;
    if (partition->last().state != metadata::SegmentState::kOpen) continue;
    const auto id = ids.find(producer);
    const bool is_forgotten = id != ids.end() ? has_forgotten(view, *id->second, partition->id, transaction)
                                              : producer >= kafka_producer_id(view.version() + 1, 0);
    if (is_forgotten) return partition->name;
  }
  return {};
}

}  // namespace walrus::node
