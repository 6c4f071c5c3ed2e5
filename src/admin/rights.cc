#include "admin/rights.h"

#include <fmt/core.h>

#include <utility>

#include "base/ip_address.h"
#include "base/limits.h"
#include "metadata/state/access_changes.h"

namespace walrus::admin {
namespace {

void change_from(std::size_t first, metadata::MetadataClient& metadata, RightsChange change,
                 std::vector<metadata::AccessRight> rights, RightsDone done) {
  if (first == rights.size()) return done(first, {});
  metadata::Command command;
  metadata::ChangeRights& list = *command.mutable_change_rights();
  std::size_t end = first;
  for (std::size_t bytes = 0; end < rights.size() && bytes < limits::kMaxCommandBytes / 2; ++end) {
    metadata::Right& written = change == RightsChange::kGrant ? *list.add_add() : *list.add_remove();
    metadata::write_right(rights[end], written);
    bytes += written.ByteSizeLong();
  }
  metadata.propose(std::move(command), [first, end, &metadata, change, rights = std::move(rights),
                                        done = std::move(done)](const Result<metadata::Applied>& applied) mutable {
    if (const Status outcome = metadata::outcome_of(applied); !outcome) return done(first, outcome);
    change_from(end, metadata, change, std::move(rights), std::move(done));
  });
}

}  // namespace

Status check_new_right(const metadata::AccessRight& right) {
  if (right.name.empty()) {
    return fail(ErrorCode::kInvalidArgument, "the name of the resource is empty; the literal name * means all");
  }
  metadata::Right written;
  metadata::write_right(right, written);
  WALRUS_TRY(metadata::read_right(written));
  if (right.host != metadata::kAny && !canonical_address(right.host)) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the host '{}' is no IP address; names and networks match no client", right.host));
  }
  const bool names_cluster = right.name == metadata::kClusterName || (right.name == metadata::kAny && !right.prefixed);
  if (right.resource == metadata::Resource::kCluster && !names_cluster) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("the name of the cluster is {}", metadata::kClusterName));
  }
  return {};
}

void change_rights(metadata::MetadataClient& metadata, RightsChange change, std::vector<metadata::AccessRight> rights,
                   RightsDone done) {
  change_from(0, metadata, change, std::move(rights), std::move(done));
}

}  // namespace walrus::admin
