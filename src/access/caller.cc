#include "access/caller.h"

#include <fmt/core.h>

#include "base/limits.h"
#include "security/base64.h"
#include "security/digest.h"

namespace walrus::access {

std::string Caller::producer_name(std::string_view name) const {
  if (!logged_in()) return std::string(name);
  std::string scoped = fmt::format("{} {}", user, name);
  // A subject alone can be longer than a producer's name may be.
  if (subject.empty() || scoped.size() <= limits::kMaxProducerNameBytes) return scoped;
  return fmt::format("{} {}", security::to_base64(security::sha256(subject)), name);
}

}  // namespace walrus::access
