#include "walrus/client/result.h"

#include <algorithm>
#include <array>

#include "base/error.h"

namespace walrus::client {

bool is_transient(std::string_view text) {
  constexpr std::array kTransient = {ErrorCode::kRaftNotInitialized, ErrorCode::kNotLeader,    ErrorCode::kUnavailable,
                                     ErrorCode::kOverloaded,         ErrorCode::kShuttingDown, ErrorCode::kTimedOut};
  return std::ranges::any_of(kTransient, [&](ErrorCode code) { return text.starts_with(error_text(code)); });
}

bool Error::may_retry() const {
  if (kind == ErrorKind::kServer) return is_transient(text) || text.starts_with(error_text(ErrorCode::kDiskFull));
  return kind == ErrorKind::kCannotConnect || kind == ErrorKind::kNotSent || kind == ErrorKind::kOverloaded;
}

std::string Error::message() const { return topic.empty() ? text : "topic " + topic + ": " + text; }

}  // namespace walrus::client
