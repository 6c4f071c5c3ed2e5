#include "cli/missing_acl.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>

#include "cli/console.h"

namespace walrus::cli {
namespace {

/// `deed` is what follows "has no right to". Mostly that is OPERATION RESOURCE NAME, and perhaps a note.
std::string acl_for_deed(std::string_view deed) {
  if (deed.starts_with("see the cluster")) return "'describe cluster'";
  if (deed.starts_with("administer the cluster")) {
    return "'alter cluster' (for defaults and quotas: 'alter_configs cluster', or 'describe_configs cluster' to see "
           "them)";
  }
  if (deed.starts_with("write any topic")) return "'write topic NAME'";
  return fmt::format("'{}'", printable(deed.substr(0, std::min(deed.find(": "), deed.find(" (")))));
}

}  // namespace

std::string missing_acl_advice(std::string_view refusal) {
  constexpr std::string_view kNoRight = " has no right to ";
  const std::size_t at = refusal.find(kNoRight);
  if (!refusal.contains("not allowed") || at == std::string_view::npos) return {};
  return fmt::format(
      "It needs the ACL {}, and none that denies it. An administrator uses: walrus-cli acl list, acl add",
      acl_for_deed(refusal.substr(at + kNoRight.size())));
}

}  // namespace walrus::cli
