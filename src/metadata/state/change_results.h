// The result of one change in a command that has many, as its proposer gets it (ChangeResults in
// client_commands.proto).
#pragma once

#include "base/result.h"
#include "metadata.pb.h"

namespace walrus::metadata {

inline ChangeResults::Result& add_result(const Status& status, ChangeResults& to) {
  ChangeResults::Result& result = *to.add_results();
  if (!status) {
    result.set_error(static_cast<std::uint32_t>(status.error().code));
    result.set_detail(status.error().detail);
  }
  return result;
}

inline Status status_of(const ChangeResults::Result& result) {
  if (result.error() == 0) return {};
  return fail(error_from_number(static_cast<std::uint16_t>(result.error())), result.detail());
}

}  // namespace walrus::metadata
