// The settings of Kafka's port, of security and of OAuth (setting_tables.h).
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/text_file.h"
#include "oidc/providers_file.h"
#include "oidc/setting_table.h"
#include "server/kafka_listeners.h"
#include "server/setting_parsers.h"
#include "server/setting_tables.h"

namespace walrus::server {
namespace {

using namespace parsers;

Status assign_kafka_advertise(Config& config, const std::string& value) {
  return add_kafka_advertised(config, without_scheme(value));
}

Status assign_oidc_providers(Config& config, const std::string& path) {
  if (path.empty()) return {};
  WALRUS_ASSIGN(const std::string content, read_text_file(path));
  auto providers = oidc::parse_providers(content);
  if (!providers) return fail(ErrorCode::kInvalidArgument, path + " " + providers.error().detail);
  config.oidc_providers = *std::move(providers);
  return {};
}

}  // namespace

std::vector<Setting> kafka_settings() {
  return {
      {.name = "kafka-host",
       .value = "HOST",
       .default_text = "127.0.0.1",
       .help = "where Kafka clients connect",
       .assign = host(&Config::kafka_host, "--kafka-port")},
      {.name = "kafka-port",
       .value = "PORT",
       .default_text = "0",
       .help = "where Kafka clients connect; 0: none are served",
       .assign = port(&Config::kafka_port)},
      {.name = "kafka-listeners",
       .value = "NAME://HOST:PORT",
       .help = "further ports for Kafka clients, each with a name",
       .assign = add_kafka_listener,
       .many = true},
      {.name = "kafka-advertise",
       .value = "[NAME://]HOST[:PORT]",
       .default_text = "the host and port of each",
       .help = "the address that a listener advertises to Kafka clients",
       .assign = assign_kafka_advertise,
       .many = true},
      {.name = "kafka-listener-protocols",
       .value = "NAME:PROTOCOL",
       .default_text = "by the name, else as --tls-clients says",
       .help = "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL for a listener",
       .assign = add_kafka_protocol,
       .many = true},
      {.name = "kafka-max-message-bytes",
       .value = "BYTES",
       .default_text = std::to_string(limits::kMessageBytes),
       .help = "max.message.bytes of a topic that a Kafka client creates",
       .assign = number(&Config::kafka_max_message_bytes, 1, limits::kMaxDecompressedBatchBytes)},
      {.name = "transaction-max-timeout-ms",
       .value = "MS",
       .default_text = std::to_string(limits::kMaxTransactionTimeout.count()),
       .help = "the longest transaction.timeout.ms that a producer may ask for",
       .assign = number(&Config::max_transaction_timeout_ms, 1, INT32_MAX)},
      {.name = "group-initial-rebalance-delay-ms",
       .value = "MS",
       .default_text = std::to_string(limits::kInitialRebalanceDelay.count()),
       .help = "how long a new consumer group of the classic protocol waits for more members",
       .assign = number(&Config::initial_rebalance_delay, 0, INT32_MAX)},
      {.name = "disable-kafka-topic-creation",
       .help = "do not create topics automatically when Kafka clients first use them",
       .assign = flag(&Config::kafka_creates_topics, false)},
      {.name = "kafka-placeholder-replicas",
       .help = "let Kafka clients create topics with more replicas than there are nodes; the rest are shown as offline",
       .assign = flag(&Config::kafka_placeholder_replicas, true)},
  };
}

std::vector<Setting> security_settings() {
  return {
      {.name = "tls-cert",
       .value = "FILE",
       .help = "this node's certificate: turns TLS on, on all ports",
       .assign = text(&Config::tls_certificate, true)},
      {.name = "tls-key",
       .value = "FILE",
       .default_text = "the file of the certificate",
       .help = "its private key",
       .assign = text(&Config::tls_key, true)},
      {.name = "tls-ca",
       .value = "FILE",
       .help = "the CA that signs the certificates of nodes, and of nobody else",
       .assign = text(&Config::tls_ca, true)},
      {.name = "tls-client-ca",
       .value = "FILE",
       .help = "the CA that signs the certificates of clients; the name in one is the user name",
       .assign = text(&Config::tls_client_ca, true)},
      {.name = "tls-clients",
       .value = "MODE",
       .default_text = "required",
       .help = "optional: clients without TLS are served, too; certificate: clients must have one",
       .assign = one_of(&Config::tls_clients, {{"optional", TlsClients::kOptional},
                                               {"required", TlsClients::kRequired},
                                               {"certificate", TlsClients::kCertificate}})},
      {.name = "tls-nodes",
       .value = "MODE",
       .default_text = "required",
       .help = "optional: also accept nodes without TLS, while a cluster migrates to it",
       .assign = one_of(&Config::tls_nodes_optional, {{"optional", true}, {"required", false}})},
      {.name = "admin-user-file",
       .value = "FILE",
       .help = "NAME:PASSWORD of the first administrator, created if there are no users",
       .assign = text(&Config::admin_user_file, true)},
      {.name = "join-token-file",
       .value = "FILE",
       .help = "the token by which a new node proves that it may join, and which this node accepts from others",
       .assign = text(&Config::join_token_file, true)},
      {.name = "reset-admin",
       .help = "recreate that administrator with this password, even if there are users",
       .assign = flag(&Config::reset_admin, true)},
      {.name = "require-login",
       .help = "reject unauthenticated clients, whatever the ACLs of * and ANONYMOUS allow",
       .assign = flag(&Config::require_login, true)},
      {.name = "allow-plain-without-tls",
       .help = "accept SASL PLAIN without TLS, which shows passwords to the network",
       .assign = flag(&Config::allow_plain_without_tls, true)},
      {.name = "audit-file",
       .value = "FILE",
       .default_text = "the log",
       .help = "where changes of topics, nodes, users and ACLs are recorded",
       .assign = text(&Config::audit_file, true)},
      {.name = "mirror-credentials-dir",
       .value = "DIR",
       .help = "the files with which mirrors log in to their sources",
       .assign = text(&Config::mirror_credentials_dir, true)},
  };
}

std::vector<Setting> oidc_settings() {
  std::vector<Setting> all;
  for (const oidc::SettingRow& row : oidc::setting_table()) {
    all.push_back({.name = "oidc-" + std::string(row.name),
                   .value = std::string(row.value),
                   .default_text = row.default_text(),
                   .help = std::string(row.help),
                   .assign = [row](Config& config, const std::string& value) { return row.assign(config.oidc, value); },
                   .many = row.is_list(),
                   .keeps_commas = true});
  }
  all.push_back({.name = "oidc-providers-file",
                 .value = "FILE",
                 .help = "a TOML file with a section for each further identity provider",
                 .assign = assign_oidc_providers});
  return all;
}

}  // namespace walrus::server
