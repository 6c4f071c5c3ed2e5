#include "server/node_security.h"

#include <utility>

#include "base/log.h"
#include "base/text_file.h"
#include "metadata/state/access/access_changes.h"
#include "protocol/topic_name.h"
#include "security/scram.h"
#include "server/listen_host.h"

namespace walrus::server {

namespace {

/// The first non-blank line is NAME:PASSWORD. `source`: where the text comes from, for errors.
Result<metadata::Command> make_first_user(const std::string& text, const std::string& source, bool again) {
  const auto begin = text.find_first_not_of(" \t\r\n");
  const std::string line =
      begin == std::string::npos ? std::string() : text.substr(begin, text.find_first_of("\r\n", begin) - begin);
  const auto colon = line.find(':');
  const std::string name = line.substr(0, colon);
  const std::string password = colon == std::string::npos ? std::string() : line.substr(colon + 1);
  if (!protocol::valid_topic_name(name) || password.empty() || password.size() > limits::kMaxPasswordBytes) {
    return fail(ErrorCode::kInvalidArgument, source + ": must have one line NAME:PASSWORD, with no blank in the name");
  }
  metadata::Command command;
  metadata::SetUser& user = *command.mutable_set_user();
  user.set_name(name);
  user.set_must(again ? metadata::SetUser::ANY : metadata::SetUser::BE_FIRST);
  user.set_administrator(true);
  user.set_secret(security::random_bytes(32));
  for (const security::ScramHash hash : security::kScramHashes) {
    metadata::write_credential(hash, security::new_credential(hash, password), *user.add_credentials());
  }
  return command;
}

}  // namespace

Result<std::unique_ptr<NodeSecurity>> NodeSecurity::open(const Config& config) {
  std::unique_ptr<NodeSecurity> self(new NodeSecurity(config));
  if (!config.admin_user_file.empty()) {
    WALRUS_ASSIGN(const std::string text, read_text_file(config.admin_user_file, 64 << 10));
    WALRUS_ASSIGN(self->first_user_, make_first_user(text, config.admin_user_file, config.reset_admin));
  } else if (!config.admin_user.empty()) {
    WALRUS_ASSIGN(self->first_user_, make_first_user(config.admin_user, kAdminUserVariable, config.reset_admin));
  }
  WALRUS_TRY(self->certificates_.open());
  WALRUS_TRY(self->admission_.open());
  return self;
}

access::AtStart NodeSecurity::access_at_start(const metadata::View* stored) const {
  return {.stored = stored != nullptr ? stored->access() : std::make_shared<const metadata::Access>(),
          .awaits_user = stored != nullptr && first_user_ && stored->partition_count() == 0,
          .requires_login = config_.require_login,
          .is_damaged = stored == nullptr,
          .other_logins = {.certificates = !config_.tls_client_ca.empty(),
                           .default_provider = !config_.oidc.issuer.empty(),
                           .named_providers = !config_.oidc_providers.empty(),
                           .token_prefix = config_.oidc.user_prefix}};
}

void NodeSecurity::start_providers(io::Disk& disk) {
  if (config_.oidc.issuer.empty()) return;
  provider_ = std::make_unique<oidc::Provider>(config_.oidc, config_.oidc_providers, disk, config_.node_directory());
}

void NodeSecurity::warn_of_access(const metadata::AccessPtr& access, const std::string& client_address,
                                  const std::vector<KafkaListener>& kafka_listeners) {
  const bool has_users = metadata::has_users(access);
  if (access_checked_ || (first_user_ && !has_users)) return;
  access_checked_ = true;
  if (config_.require_login && !has_users && config_.tls_client_ca.empty()) {
    log::warn("--require-login, but the cluster has no users: make one with --admin-user-file and --reset-admin");
  }
  if (!config_.oidc.issuer.empty() && !access) {
    log::warn("--oidc-issuer, but the cluster has no users: tokens are refused until it has an administrator");
  }
  if (config_.require_login || !metadata::is_open_to_all(access)) return;
  if (first_user_) {
    log::warn(
        "the cluster has an administrator, but stays open to clients that do not log in. Close it with "
        "`walrus-cli acl remove ANONYMOUS` or --require-login. An ALLOW for the user * also admits them "
        "(docs/operating/security.md)");
    return;
  }
  std::string ports = is_loopback(config_.listening_client_host()) ? "" : client_address;
  for (const KafkaListener& listener : kafka_listeners) {
    if (!listener.needs_login && !is_loopback(listener.host)) {
      ports += (ports.empty() ? "" : ", ") + listener.advertised;
    }
  }
  if (ports.empty()) return;
  log::warn(
      "whoever reaches {} may read, write and delete everything: nobody has to log in (docs/operating/security.md)",
      ports);
}

}  // namespace walrus::server
