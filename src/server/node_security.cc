#include "server/node_security.h"

#include <fmt/chrono.h>

#include <chrono>
#include <utility>

#include "base/log.h"
#include "base/text_file.h"
#include "metadata/state/access_changes.h"
#include "protocol/topic_name.h"
#include "security/scram.h"
#include "server/listen_host.h"

namespace walrus::server {

using security::OtherSide;
using security::TlsContext;

namespace {

constexpr std::chrono::days kExpiryWarning{30};

/// The first line with text is NAME:PASSWORD. `source`: where that stands, for errors.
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
    metadata::write_credential(
        hash,
        security::make_credential(hash, password, security::random_bytes(limits::kSaltBytes), limits::kScramIterations),
        *user.add_credentials());
  }
  return command;
}

Status check_authorities(const std::string& of_nodes, const std::string& of_clients) {
  WALRUS_ASSIGN(const bool shared, security::share_a_key(of_nodes, of_clients));
  if (!shared) return {};
  return fail(ErrorCode::kInvalidArgument,
              "--tls-client-ca has a CA of --tls-ca: with a client's certificate one could pass for a node");
}

void warn_of_expiry(const TlsContext& context, const std::string& file) {
  const auto left = context.expires() - std::chrono::system_clock::now();
  if (left > kExpiryWarning) return;
  log::warn("{} {} {:%Y-%m-%d}: nodes and clients refuse it from then on", file,
            left < std::chrono::seconds(0) ? "ended on" : "ends on", context.expires());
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
  if (config.tls_certificate.empty()) return self;
  WALRUS_ASSIGN(Contexts contexts, self->load());
  warn_of_expiry(*contexts.clients, config.tls_certificate);
  const bool plain_too = config.tls_clients == TlsClients::kOptional;
  self->clients_ = std::make_unique<net::TlsPort>(std::move(contexts.clients), plain_too);
  self->admin_ = std::make_unique<net::TlsPort>(std::move(contexts.admin), plain_too);
  if (config.tls_ca.empty()) {
    log::warn("without --tls-ca nodes talk to each other without TLS");
    return self;
  }
  self->called_by_nodes_ =
      std::make_unique<net::TlsPort>(std::move(contexts.called_by_nodes), config.tls_nodes_optional);
  self->calls_nodes_ = std::make_unique<net::TlsPort>(std::move(contexts.calls_nodes), config.tls_nodes_optional);
  return self;
}

Result<NodeSecurity::Contexts> NodeSecurity::load() const {
  const security::TlsFiles own{.certificate = config_.tls_certificate, .key = config_.tls_key};
  security::TlsFiles for_clients = own;
  for_clients.ca = config_.tls_client_ca;
  const OtherSide may_show = config_.tls_client_ca.empty() ? OtherSide::kUnknown : OtherSide::kMayShow;
  const bool must_show = config_.tls_clients == TlsClients::kCertificate;
  Contexts contexts;
  WALRUS_ASSIGN(contexts.clients, TlsContext::for_server(for_clients, must_show ? OtherSide::kMustShow : may_show));
  WALRUS_ASSIGN(contexts.admin, TlsContext::for_server(for_clients, may_show));
  if (config_.tls_ca.empty()) return contexts;
  if (!config_.tls_client_ca.empty()) WALRUS_TRY(check_authorities(config_.tls_ca, config_.tls_client_ca));
  security::TlsFiles for_nodes = own;
  for_nodes.ca = config_.tls_ca;
  WALRUS_ASSIGN(contexts.called_by_nodes, TlsContext::for_server(for_nodes, OtherSide::kMustShow));
  WALRUS_ASSIGN(contexts.calls_nodes, TlsContext::for_client(for_nodes));
  return contexts;
}

void NodeSecurity::reload() {
  if (!clients_) return;
  Result<Contexts> contexts = load();
  if (!contexts) {
    log::error("the certificates are not read again: {}", contexts.error().detail);
    return;
  }
  warn_of_expiry(*contexts->clients, config_.tls_certificate);
  clients_->replace(std::move(contexts->clients));
  admin_->replace(std::move(contexts->admin));
  if (called_by_nodes_) called_by_nodes_->replace(std::move(contexts->called_by_nodes));
  if (calls_nodes_) calls_nodes_->replace(std::move(contexts->calls_nodes));
  log::info("certificates read again: new connections use {}", config_.tls_certificate);
}

void warn_if_reachable(const Config& config, const std::string& client_address, const std::string& kafka_address) {
  std::string ports = is_loopback(config.listening_client_host()) ? "" : client_address;
  if (!kafka_address.empty() && !is_loopback(config.kafka_host)) ports += (ports.empty() ? "" : ", ") + kafka_address;
  if (ports.empty()) return;
  log::warn("whoever reaches {} may read, write and delete everything: nobody has to log in (docs/security.md)", ports);
}

std::int64_t NodeSecurity::certificate_expires() const {
  return clients_ ? clients_->context()->expires().time_since_epoch().count() : 0;
}

}  // namespace walrus::server
