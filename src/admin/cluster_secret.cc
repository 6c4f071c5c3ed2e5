#include "admin/cluster_secret.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

#include "metadata/state/access/access.h"
#include "security/digest.h"

namespace walrus::admin {

std::string secret_from_seed(std::string_view seed) {
  // Not an HMAC with the seed as its key: anybody can get those as the salts of users that do not exist.
  const std::string digest = security::sha256("walrus cluster secret " + std::string(seed));
  return fmt::format("walrus-{:02x}", fmt::join(std::as_bytes(std::span(digest)), ""));
}

std::string cluster_secret_of(const metadata::View& view) {
  if (!view.cluster_secret().empty()) return std::string(view.cluster_secret());
  return view.access() && !view.access()->secret.empty() ? secret_from_seed(view.access()->secret) : "";
}

}  // namespace walrus::admin
