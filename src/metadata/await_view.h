// Waits until the view meets a condition, as a step of a flow (io/flow.h). Loop thread only.
#pragma once

#include <utility>

#include "io/flow.h"
#include "metadata/metadata_client.h"

namespace walrus::metadata {

/// Ends once `condition(view)` is true. kTimedOut after `timeout`.
template <class Condition>
io::Flow<Status> await_view(io::Loop& loop, MetadataClient& metadata, io::Duration timeout, Condition condition) {
  for (const io::TimePoint deadline = loop.now() + timeout; !condition(*metadata.view());) {
    const io::Duration left = deadline - loop.now();
    if (left <= io::Duration(0)) co_return fail(ErrorCode::kTimedOut);
    WALRUS_CO_TRY(co_await io::completion<Status>(
        [&](auto done) { metadata.wait_for(metadata.view()->version() + 1, left, std::move(done)); }));
  }
  co_return Status();
}

}  // namespace walrus::metadata
