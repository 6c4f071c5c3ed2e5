// A running cluster looks for rival claims regularly. A cluster that starts gives a running rival the time to do so
// before it deletes anything (docs/internals/adr/0042). For the node that coordinates; without Feature::kBucketClaims
// it does nothing.
//
// Failure: call again. kFenced: see claim.h. Loop thread only.
#pragma once

#include <cstdint>

#include "backup/format/layout.h"
#include "backup/service/context.h"

namespace walrus::backup {

class RivalWatch {
 public:
  /// `context` outlives it.
  explicit RivalWatch(const Context& context) : context_(context) {}

  /// Lists the claims if that is due. Declares this cluster's claim stuck once it has been in flight for as long as a
  /// rival gets to notice it.
  io::Flow<Status> look(Timeline timeline);
  /// Ends once a running rival has had the time to see a claim of this process and to write its hold, or at once if no
  /// claim can be written.
  io::Flow<Status> await_rivals(Timeline timeline);

 private:
  std::uint64_t own_watch_ms() const;
  io::Duration rivals_time(const metadata::BackupState& state) const;
  io::Flow<Status> store_own_watch();

  const Context& context_;
  io::TimePoint next_look_;
  std::uint64_t token_ = 0;  // the token of the latest claim
  io::TimePoint token_seen_;
  bool awaited_ = false;
};

}  // namespace walrus::backup
