#include "server/catch_up.h"

#include <utility>

#include "metadata/state/nodes/health.h"

namespace walrus::server {
namespace {

constexpr auto kCatchUpCheckInterval = std::chrono::milliseconds(500);
/// A leader that has records for this node reconnects within half a second, and sends within another.
constexpr auto kLeadersHeardAfter = std::chrono::seconds(2);

}  // namespace

CatchUp::CatchUp(io::Loop& loop, node::Node& node, io::Task on_done)
    : loop_(loop), node_(node), on_done_(std::move(on_done)), behind_at_(loop.now()) {
  if (node.view()->nodes().size() > 1) {
    check();
  } else {
    on_done_();
  }
}

void CatchUp::check() {
  const metadata::ViewPtr view = node_.view();
  const controller::RepairCounters& repair = node_.repair_counters();
  const bool is_member = node_.metadata().client().in_contact() && view->is_up(node_.id());
  if (node_.replica_behind().exchange(false) || !is_member) behind_at_ = loop_.now();
  if (loop_.now() - behind_at_ >= kLeadersHeardAfter &&
      metadata::count_lacking_replicas(*view, node_.id()) <= repair.without_source + repair.without_space) {
    return on_done_();
  }
  next_check_ = loop_.after(kCatchUpCheckInterval, [this] { check(); });
}

}  // namespace walrus::server
