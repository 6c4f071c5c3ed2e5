#include "server/catch_up.h"

#include <utility>

#include "metadata/state/nodes/health.h"

namespace walrus::server {
namespace {

constexpr auto kCatchUpCheckInterval = std::chrono::milliseconds(500);
/// A leader that has records for this node reconnects within half a second, and sends within another.
constexpr auto kLeadersHeardAfter = std::chrono::seconds(2);

}  // namespace

CatchUp::CatchUp(io::Loop& loop, metadata::MetadataClient& metadata, NodeId self, std::atomic<bool>& behind,
                 io::Task on_done)
    : loop_(loop),
      metadata_(metadata),
      self_(self),
      behind_(behind),
      on_done_(std::move(on_done)),
      behind_at_(loop.now()) {
  metadata.view()->nodes().size() > 1 ? check() : on_done_();
}

void CatchUp::check() {
  const metadata::ViewPtr view = metadata_.view();
  if (behind_.exchange(false) || !metadata_.in_contact() || !view->is_up(self_)) behind_at_ = loop_.now();
  if (loop_.now() - behind_at_ >= kLeadersHeardAfter && !metadata::lacks_replicas(*view, self_)) return on_done_();
  next_check_ = loop_.after(kCatchUpCheckInterval, [this] { check(); });
}

}  // namespace walrus::server
