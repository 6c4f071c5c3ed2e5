// Barriers as steps of a flow (io/flow.h). Their errors are those of MetadataClient::barrier(). Loop thread only.
#pragma once

#include <utility>

#include "io/flow.h"
#include "metadata/metadata_client.h"

namespace walrus::metadata {

/// Afterwards the view has every change that any node had acknowledged before.
inline io::Flow<Status> await_barrier(MetadataClient& metadata) {
  co_return co_await io::completion<Status>([&](auto done) { metadata.barrier(std::move(done)); });
}

/// Gives `find(view)`. If that is null or false, this node's view may be stale: then it takes a barrier, and gives what
/// `find` says about the new view.
template <class Find>
auto find_or_catch_up(MetadataClient& metadata, Find find) -> io::Flow<Result<decltype(find(*metadata.view()))>> {
  if (auto found = find(*metadata.view())) co_return found;
  WALRUS_CO_TRY(co_await await_barrier(metadata));
  co_return find(*metadata.view());
}

}  // namespace walrus::metadata
