#include "cli/apply/own_rights.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "cli/api.h"
#include "metadata/state/access/access.h"
#include "metadata/state/access/subject.h"

namespace walrus::cli {
namespace {

using metadata::Operation;
using metadata::Resource;

/// kOperations has Kafka's order, except that "all" comes last.
std::optional<Operation> operation_named(std::string_view word) {
  if (word == "all") return Operation::kAll;
  const auto* const found = std::ranges::find(kOperations, word);
  if (found == std::end(kOperations)) return std::nullopt;
  return static_cast<Operation>(std::to_underlying(Operation::kRead) + (found - std::begin(kOperations)));
}

}  // namespace

bool Applier::is_named_by(const ListedAcl& acl) const {
  return acl.user == short_name || metadata::same_subject(acl.user, user);
}

client::Result<Applier> read_applier(client::Connection& connection, const std::string& password_user) {
  const auto login = call_api(connection, "GET", "/v1/login");
  // Nodes of version 0.3 lack that route, and no revocation should wait for their upgrade.
  if (!login && !password_user.empty()) return Applier{.user = password_user};
  if (!login) return std::unexpected(login.error());
  const bool has_short_name = login->value("short_name", OrderedJson()).is_string();
  return Applier{.user = login->value("user", ""),
                 .short_name = has_short_name ? login->value("short_name", "") : "",
                 .address = login->value("address", "*"),
                 .groups = login->value("groups", std::vector<std::string>())};
}

OwnRights::OwnRights(Applier applier, const ListedAcls& acls)
    : applier_(std::move(applier)), access_(std::make_shared<metadata::Access>()) {
  for (const ListedAcl& acl : acls) set(acl, true);
}

void OwnRights::set(const ListedAcl& acl, bool exists) {
  const std::optional<Operation> operation = operation_named(acl.operation);
  const bool is_of_cluster = acl.resource == "cluster";
  if (!operation || (!is_of_cluster && acl.resource != "topic")) return;
  const metadata::Acl stored{.resource = is_of_cluster ? Resource::kCluster : Resource::kTopic,
                             .prefixed = acl.prefixed,
                             .name = is_of_cluster ? std::string(metadata::kClusterName) : acl.name,
                             .user = acl.user,
                             .host = acl.host,
                             .operation = *operation,
                             .deny = acl.deny};
  if (exists) {
    access_->acls.insert(stored);
  } else {
    access_->acls.erase(stored);
  }
}

bool OwnRights::has(const Right& right) const {
  const Operation operation = operation_named(right.operation).value_or(Operation::kAll);
  const metadata::Access::Client client{.user = applier_.short_name.empty() ? applier_.user : applier_.short_name,
                                        .address = applier_.address,
                                        .subject = applier_.user.contains('=') ? applier_.user : std::string_view(),
                                        .groups = applier_.groups};
  const bool on_cluster = access_->allows(client, operation, Resource::kCluster, metadata::kClusterName);
  if (right.topic.empty()) return on_cluster;
  if (access_->allows(client, operation, Resource::kTopic, right.topic)) return true;
  const bool may_delete =
      operation == Operation::kDelete && !access_->denies(client, operation, Resource::kTopic, right.topic);
  return on_cluster && (operation == Operation::kCreate || may_delete);
}

}  // namespace walrus::cli
