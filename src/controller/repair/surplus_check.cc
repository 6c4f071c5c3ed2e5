#include "controller/repair/surplus_check.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/log.h"
#include "controller/repair/repair_plan.h"
#include "replication/holder_check.h"
#include "replication/segment_mending.h"

namespace walrus::controller {
namespace {

/// Cuts this node's replica at the segment's end, as any holder does, and replaces its damaged batches from the
/// holders. True if the replica is then intact, or at least has records that no holder has.
io::Flow<bool> is_best_after_mending(SurplusCheck check, replication::HolderCheck holders, Epoch next_epoch) {
  const replication::SealedSegment& segment = holders.segment;
  const auto whole = co_await io::completion<Result<bool>>(
      [&](auto done) { check.replicas.seal_at(segment.key, segment.base, segment.end, next_epoch, std::move(done)); });
  if (!whole.value_or(false)) co_return false;
  const replication::Mending mended = co_await replication::mend_from_holders(holders, check.store);
  if (mended.is_whole) co_return true;
  co_return co_await replication::has_more_than_holders(holders, check.store, mended);
}

}  // namespace

io::Flow<Surplus> check_surplus(SurplusCheck check, storage::SegmentKey key) {
  const metadata::ViewPtr view = check.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(key.partition);
  const metadata::SegmentInfo* const segment = partition ? partition->find(key.segment) : nullptr;
  if (segment == nullptr || segment->has_replica(check.self)) co_return Surplus::kUnknown;
  std::vector<NodeId> holders;
  std::ranges::copy_if(segment->replicas, std::back_inserter(holders), [&](NodeId node) { return view->is_up(node); });
  if (holders.empty()) co_return Surplus::kUnknown;

  const replication::SealedSegment sealed{key, segment->base, segment->end, segment->hash};
  const replication::HolderCheck of_holders{check.loop, check.transport, sealed, holders, view->version()};
  const replication::OtherHolders others = co_await replication::check_holders(of_holders);
  if (others == replication::OtherHolders::kOneIsIntact) co_return Surplus::kRedundant;
  if (others == replication::OtherHolders::kUnknown) co_return Surplus::kUnknown;

  const bool is_best = co_await is_best_after_mending(check, of_holders, partition->after(*segment).opened());
  log::warn("topic {} segment {}: no holder that is up has it intact, so the surplus replica here {}", partition->name,
            key.segment, is_best ? "takes the place of a damaged one" : "stays, although it is not whole");
  if (is_best) {
    // Both commands are proposed at once: with one holder too many, the controller might drop this node again.
    const auto unheeded = [](const Result<metadata::Applied>&) {};
    check.metadata.propose(add_holder(*view, *partition, *segment, check.self, view->version()), unheeded);
    check.metadata.propose(drop_holder(*view, *partition, *segment, holders.front()), unheeded);
  }
  co_return is_best ? Surplus::kUnknown : Surplus::kNeeded;
}

}  // namespace walrus::controller
