#include "server/node_certificates.h"

#include <fmt/chrono.h>

#include <utility>

#include "base/log.h"
#include "base/text_file.h"
#include "net/tcp_acceptor.h"
#include "security/scram.h"

namespace walrus::server {

using security::OtherSide;
using security::TlsContext;

namespace {

constexpr std::chrono::days kExpiryWarning{health::kCertificateWarningDays};
constexpr std::chrono::seconds kFileCheckInterval{2};
constexpr const char* kAboutTime = "time";

}  // namespace

Status NodeCertificates::open() {
  if (config_.tls_certificate.empty()) return {};
  std::string fingerprint = fingerprint_of_files();
  WALRUS_ASSIGN(Loaded loaded, load());
  note_in_use(loaded, std::move(fingerprint));
  const bool plain_too = config_.tls_clients == TlsClients::kOptional;
  tls_only_ = std::make_unique<net::TlsPort>(loaded.clients, false);
  clients_ = std::make_unique<net::TlsPort>(std::move(loaded.clients), plain_too);
  admin_ = std::make_unique<net::TlsPort>(std::move(loaded.admin), true);  // probes have no TLS; http/ refuses the rest
  if (config_.tls_ca.empty()) {
    log::warn("without --tls-ca nodes talk to each other without TLS");
    return {};
  }
  called_by_nodes_ = std::make_unique<net::TlsPort>(std::move(loaded.called_by_nodes), config_.tls_nodes_optional);
  calls_nodes_ = std::make_unique<net::TlsPort>(std::move(loaded.calls_nodes), config_.tls_nodes_optional);
  return {};
}

Result<NodeCertificates::Loaded> NodeCertificates::load() const {
  Loaded loaded;
  WALRUS_ASSIGN(const security::Certificates chain, security::read_certificates(config_.tls_certificate));
  security::TlsFiles for_clients{.certificate = config_.tls_certificate, .key = config_.tls_key};
  security::TlsFiles for_nodes = for_clients;
  CertificateFiles files{.chain = chain};
  if (!config_.tls_client_ca.empty()) {
    WALRUS_ASSIGN(files.client_cas, security::read_certificates(config_.tls_client_ca));
    for_clients.trust = {.anchors = files.client_cas};
  }
  if (!config_.tls_ca.empty()) {
    WALRUS_ASSIGN(files.node_cas, security::read_certificates(config_.tls_ca));
    WALRUS_ASSIGN(security::SeparateTrust trust, security::separate_trust(files.node_cas, files.client_cas, chain));
    files.node_anchors = trust.nodes.anchors;
    if (for_clients.trust) for_clients.trust = std::move(trust.clients);
    for_nodes.trust = std::move(trust.nodes);
    loaded.warning = std::move(trust.warning);
    WALRUS_ASSIGN(loaded.called_by_nodes, TlsContext::for_server(for_nodes, OtherSide::kMustShow));
    WALRUS_ASSIGN(loaded.calls_nodes, TlsContext::for_client(for_nodes));
  }
  const OtherSide may_show = for_clients.trust ? OtherSide::kMayShow : OtherSide::kUnknown;
  const bool must_show = config_.tls_clients == TlsClients::kCertificate;
  WALRUS_ASSIGN(loaded.clients, TlsContext::for_server(for_clients, must_show ? OtherSide::kMustShow : may_show));
  WALRUS_ASSIGN(loaded.admin, TlsContext::for_server(for_clients, may_show));

  if (std::string fault = security::time_fault(chain); !fault.empty()) {
    loaded.faults[kAboutTime] = {std::move(fault)};
  } else if (for_nodes.trust) {
    fault = security::trust_fault(chain, *for_nodes.trust);
    if (!fault.empty()) loaded.faults["CA"] = {"other nodes check it against --tls-ca: " + fault};
  }
  add_host_faults(chain, loaded);
  if (for_clients.trust) files.client_anchors = for_clients.trust->anchors;
  loaded.expiries = find_expiries(files);
  return loaded;
}

void NodeCertificates::add_host_faults(const security::Certificates& chain, Loaded& loaded) const {
  const auto add = [&](const std::string& host, const char* who, bool certain) {
    const std::string fault = security::host_fault(chain, host);
    if (fault.empty()) return;
    loaded.faults.emplace("host " + host, Fault{fmt::format("{}, by which {} call this node", fault, who), certain});
  };
  if (!config_.tls_ca.empty()) add(config_.advertised_host(), "other nodes", true);
  add(config_.advertised_client_host(), "clients", false);
  for (const KafkaListener& listener : kafka_listeners(config_).value_or(std::vector<KafkaListener>())) {
    const auto address = net::split_address(listener.advertised);
    if (address && listener.tls != KafkaListener::Tls::kNone) add(address->first, "Kafka clients", false);
  }
}

const net::TlsPort* NodeCertificates::kafka_clients(const KafkaListener& listener) const {
  if (listener.tls == KafkaListener::Tls::kNone) return nullptr;
  return listener.tls == KafkaListener::Tls::kRequired ? tls_only_.get() : clients_.get();
}

Status NodeCertificates::check() const {
  for (const auto& [about, fault] : faults_) {
    if (fault.certain) return fail(ErrorCode::kInvalidArgument, config_.tls_certificate + ": " + fault.text);
  }
  return {};
}

void NodeCertificates::note_in_use(Loaded& loaded, std::string fingerprint) {
  in_use_ = std::move(fingerprint);
  faults_ = std::move(loaded.faults);
  for (const auto& [about, fault] : faults_) log::warn("{}: {}", config_.tls_certificate, fault.text);
  if (!loaded.warning.empty()) log::warn("{}", loaded.warning);
  expiries_ = std::move(loaded.expiries);
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  for (const health::CertificateExpiry& one : expiries_.list) {
    const std::chrono::sys_seconds end{std::chrono::seconds(one.expires)};
    if (end > now + kExpiryWarning) continue;
    if (!one.name.empty()) {
      log::warn("the CA certificate '{}' in {} {} on {:%Y-%m-%d}", one.name, one.flag,
                end < now ? "expired" : "expires", end);
    } else if (!faults_.contains(kAboutTime)) {
      log::warn("{} expires on {:%Y-%m-%d}: nodes and clients reject it from then on", config_.tls_certificate, end);
    }
  }
}

Status NodeCertificates::replace() {
  std::string fingerprint = fingerprint_of_files();
  WALRUS_ASSIGN(Loaded loaded, load());
  for (const auto& [about, fault] : loaded.faults) {
    // A fault that the current certificate has, too, does not block its renewal.
    if (about != kAboutTime && faults_.contains(about)) continue;
    return fail(ErrorCode::kInvalidArgument, config_.tls_certificate + ": " + fault.text);
  }
  note_in_use(loaded, std::move(fingerprint));
  tls_only_->replace(loaded.clients);
  clients_->replace(std::move(loaded.clients));
  admin_->replace(std::move(loaded.admin));
  if (called_by_nodes_) called_by_nodes_->replace(std::move(loaded.called_by_nodes));
  if (calls_nodes_) calls_nodes_->replace(std::move(loaded.calls_nodes));
  log::info("certificates read again: new connections use {}", config_.tls_certificate);
  return {};
}

void NodeCertificates::reload() {
  if (!clients_) return;
  if (const Status replaced = replace(); !replaced) {
    refused_ = fingerprint_of_files();
    log::error("cannot reload the certificates: {}", replaced.error().detail);
  }
}

// Files that change.

std::string NodeCertificates::fingerprint_of_files() const {
  std::string fingerprint;
  for (const std::string* path :
       {&config_.tls_certificate, &config_.tls_key, &config_.tls_ca, &config_.tls_client_ca}) {
    if (!path->empty()) fingerprint = security::keyed_hash(fingerprint, read_text_file(*path).value_or(""));
  }
  return fingerprint;
}

void NodeCertificates::watch(io::Loop& loop) {
  if (!clients_) return;
  next_poll_ = loop.after(kFileCheckInterval, [this, &loop] {
    poll_files();
    watch(loop);
  });
}

/// Reloads only when two polls see the same content: the certificate and the key may be written one after the other.
void NodeCertificates::poll_files() {
  const std::string fingerprint = fingerprint_of_files();
  if (std::exchange(last_seen_, fingerprint) != fingerprint || fingerprint == in_use_) return;
  if (fingerprint != refused_) return reload();
  (void)replace();  // the reason was logged; a certificate that was not valid yet may be now
}

}  // namespace walrus::server
