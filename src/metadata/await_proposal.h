// A proposal as a step of a flow (io/flow.h). Loop thread only.
#pragma once

#include <utility>

#include "io/flow.h"
#include "metadata/metadata_client.h"

namespace walrus::metadata {

/// Gives the command's Raft index, or the error of the proposal or of the state machine.
inline io::Flow<Result<Version>> await_proposal(MetadataClient& metadata, Command command) {
  const auto applied = co_await io::completion<Result<Applied>>(
      [&](auto done) { metadata.propose(std::move(command), std::move(done)); });
  WALRUS_CO_TRY(outcome_of(applied));
  co_return applied->version;
}

}  // namespace walrus::metadata
