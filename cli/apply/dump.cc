// walrus-cli dump (commands.h).
#include <utility>

#include "cli/apply/cluster_file.h"
#include "cli/apply/commands.h"
#include "cli/apply/plan.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/topic_listing.h"

namespace walrus::cli {
namespace {

client::Result<ClusterFile> read_cluster(client::Connection& connection) {
  ClusterFile file;
  const auto topics = all_topics(connection);
  if (!topics) return std::unexpected(topics.error());
  for (const auto& topic : *topics) {
    const std::string name = topic.at("topic");
    const auto values = read_topic_values(connection, name);
    if (!values) return std::unexpected(values.error());
    if (!*values || is_being_deleted(connection, name)) continue;
    file.topics.push_back({.name = name, .settings = (*values)->own});
    file.topics.back().settings.try_emplace(kImpliedSetting);
  }
  const auto defaults = read_default_values(connection);
  if (!defaults) return std::unexpected(defaults.error());
  file.defaults = defaults->own;
  const auto quotas = read_quotas(connection);
  if (!quotas) return std::unexpected(quotas.error());
  for (const auto& [entity, rates] : *quotas) file.quotas.push_back({.quota = {entity, rates}});
  const auto reply = ask(connection, "RIGHTS");
  if (!reply) return std::unexpected(reply.error());
  for (ListedAcl& acl : parse_listed_acls(*reply).value_or(ListedAcls())) file.acls.push_back({std::move(acl)});
  // The ACLs with which a new cluster is open must not open the cluster to which the file is applied.
  const auto opens = [](const ClusterFile::Acl& entry) { return entry.acl.opens_cluster(); };
  if (std::erase_if(file.acls, opens) > 0) print_error("the ACLs that allow everything without a login are left out");
  return file;
}

}  // namespace

ExitStatus run_dump(client::Connection& connection, bool as_json) {
  const auto file = read_cluster(connection);
  if (!file) return report(file.error(), RequestKind::kOther, {});
  return as_json ? print_json(cluster_file_json(*file)) : print_text(cluster_file_toml(*file));
}

}  // namespace walrus::cli
