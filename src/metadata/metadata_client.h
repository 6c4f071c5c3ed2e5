// How the data path and the controller see metadata: an immutable view, changes to it, proposals. One client per loop;
// loop thread only. The implementation reaches the node's MetadataService on its own loop by post().
#pragma once

#include <functional>

#include "base/result.h"
#include "io/file.h"
#include "io/loop.h"
#include "metadata.pb.h"
#include "metadata/contact.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The command's index in the Raft log and the result of the state machine: kConflict when its compare-and-set lost,
/// kTopicNotFound, kInvalidArgument …; no error when it took effect (or had taken effect before: CreateTopic).
struct Applied {
  Version version = 0;
  Status status;
  std::string results = {};  ///< serialized ChangeResults; see ClusterState::results()
};
/// Whether a proposal took effect, with the error of either kind when it did not.
inline Status outcome_of(const Result<Applied>& applied) { return applied ? applied->status : fail(applied.error()); }

using ProposeDone = std::move_only_function<void(Result<Applied>)>;

class MetadataClient {
 public:
  virtual ~MetadataClient() = default;

  /// Never null; an empty view with version 0 until this node has heard from a Raft leader.
  virtual ViewPtr view() const = 0;

  /// Valid until the next task of the loop. The default implementation, for fakes, is always attached.
  virtual const Contact& contact() const {
    static const Contact attached;
    return attached;
  }
  /// False when the cluster may have decided things that view() does not show.
  bool in_contact() const { return contact().state == Contact::State::kAttached; }

  /// On this node, limits::kInactiveGroupTime has passed since this version was applied; 0 if that holds for none.
  virtual Version inactive_up_to() const { return 0; }
  /// Sets it for all clients of the node.
  virtual void set_inactive_up_to(Version /*version*/) {}

  /// Sends a command to the Raft leader, wherever it is. Completes when it is applied *and* visible in view() here.
  /// Errors: kUnavailable (surely not executed), kOutcomeUnknown (may be, or may become, applied; commands are
  /// compare-and-set or idempotent, so proposing the same one again is safe), kRaftNotInitialized, kDetached.
  virtual void propose(Command command, ProposeDone done) = 0;

  /// Afterwards view() contains everything that any node had acknowledged before the call. It commits a no-op, which
  /// many callers share. The errors are those of propose().
  virtual void barrier(io::Done done) = 0;

  /// Runs once view()->version() >= version, at once if it is already; kTimedOut after `timeout`.
  virtual void wait_for(Version version, io::Duration timeout, io::Done done) = 0;

  /// `changed` runs after each new view, as long as the subscription lives.
  using Subscription = std::shared_ptr<void>;
  [[nodiscard]] virtual Subscription subscribe(
      std::function<void(const ViewPtr& before, const ViewPtr& now)> changed) = 0;
  /// `changed` runs after each change of contact().
  [[nodiscard]] virtual Subscription subscribe_to_contact(const std::function<void()>& /*changed*/) { return {}; }
  /// As subscribe(), but `coming` runs before anything else on the loop can see the new view. Only one such
  /// subscription exists at a time. The default implementation, for fakes, runs `coming` afterwards.
  [[nodiscard]] virtual Subscription subscribe_ahead(
      std::function<void(const ViewPtr& current, const ViewPtr& next)> coming) {
    return subscribe(std::move(coming));
  }
};

}  // namespace walrus::metadata
