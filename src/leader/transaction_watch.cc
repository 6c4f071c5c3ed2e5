#include "leader/transaction_watch.h"

#include <utility>

namespace walrus::leader {
namespace {

constexpr auto kMarkerRetryDelay = std::chrono::milliseconds(200);

}  // namespace

void TransactionWatch::on_view(const metadata::View& before, const metadata::View& now) {
  const auto& partitions = now.transactions().partitions;
  if (stopped_ || partitions.size == 0) return;
  if (&now.transactions() != &before.transactions()) {
    partitions.each_changed(before.transactions().partitions, [&](const metadata::PartitionTransactions& changed) {
      if (!changed.listed.empty() || leaders_.is_open(changed.partition)) visit(changed.partition);
    });
  }
  if (now.same_partitions(before)) return;
  partitions.each([&](const metadata::PartitionTransactions& one) {
    if (!one.listed.empty() && now.find_partition(one.partition) != before.find_partition(one.partition)) {
      visit(one.partition);
    }
  });
}

void TransactionWatch::visit(PartitionId id) {
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(id);
  if (!partition || !leads_(*partition)) return;
  const auto leader = leaders_.find(*partition);
  if (leader) (*leader)->transactions().follow();
  if (leader && (*leader)->transactions().settled()) return;
  unsettled_.insert(id);
  if (retry_.armed()) return;
  retry_ = loop_.after(kMarkerRetryDelay, [this] {
    for (const PartitionId again : std::exchange(unsettled_, {})) visit(again);
  });
}

void TransactionWatch::stop() {
  stopped_ = true;
  retry_.cancel();
}

}  // namespace walrus::leader
