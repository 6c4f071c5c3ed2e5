#include "metadata/state/backup/backup_claims.h"

#include <algorithm>

#include "metadata/state/backup/backup.h"

namespace walrus::metadata {
namespace {

bool has_copy(const View& view) {
  return std::ranges::any_of(view.backup().state.directories(), &NodeDirectory::copied);
}

bool witness_is_up(const View& view) {
  return std::ranges::any_of(view.nodes(), [&](const auto& node) {
    const NodeDirectory* const directory = directory_of_node(view, node.first);
    return view.is_up(node.first) && directory != nullptr && is_witness(*directory);
  });
}

}  // namespace

std::uint64_t unique_random(io::Loop& loop) {
  return (loop.random() ^ static_cast<std::uint64_t>(loop.now().time_since_epoch().count()) << 1U) | 1U;
}

ChangeBackup next_claim(const BackupState& state, std::uint64_t token) {
  ChangeBackup change;
  change.mutable_begin_claim()->set_timeline(state.timeline());
  change.mutable_begin_claim()->set_previous(state.claim().token());
  change.mutable_begin_claim()->set_token(token);
  return change;
}

const NodeDirectory* directory_of_node(const View& view, NodeId node) {
  const NodeInfo* const info = view.find_node(node);
  for (const NodeDirectory& each : view.backup().state.directories()) {
    if (info != nullptr && each.node_id() == node.value() && each.incarnation() == info->incarnation) return &each;
  }
  return nullptr;
}

bool runs_on_copies(const View& view) { return has_copy(view) && !witness_is_up(view); }

bool may_run_on_copies(const View& view, NodeId node, std::int64_t born_ns) {
  if (!view.has(Feature::kBucketClaims)) return false;
  const NodeDirectory* const own = directory_of_node(view, node);
  if (own == nullptr || own->born_ns() != born_ns) return true;
  // A new node cannot rely on a witness: the witness may not have reported yet that it is a copy.
  return !is_witness(*own) && (has_copy(view) || (!own->known() && witness_is_up(view)));
}

}  // namespace walrus::metadata
