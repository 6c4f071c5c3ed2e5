// Waits until the view meets a condition. Loop thread only.
#pragma once

#include <functional>

#include "metadata/metadata_client.h"

namespace walrus::metadata {

/// `done` runs once `condition` holds, possibly before the call returns. kTimedOut at the deadline.
inline void await_view(io::Loop& loop, MetadataClient& metadata, io::TimePoint deadline,
                       std::move_only_function<bool(const View&)> condition, io::Done done) {
  const ViewPtr view = metadata.view();
  if (condition(*view)) return done({});
  const io::Duration left = deadline - loop.now();
  if (left <= io::Duration(0)) return done(fail(ErrorCode::kTimedOut));
  metadata.wait_for(
      view->version() + 1, left,
      [&loop, &metadata, deadline, condition = std::move(condition), done = std::move(done)](Status changed) mutable {
        if (!changed) return done(std::move(changed));
        await_view(loop, metadata, deadline, std::move(condition), std::move(done));
      });
}

}  // namespace walrus::metadata
