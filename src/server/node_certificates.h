// The certificate of a node, the CAs that it trusts, and the ports that they protect. The files are reloaded at SIGHUP
// and when they change; existing connections keep the certificates that they started with.
//
// Failure: open() names the setting and the file that is wrong. A certificate that can be read but cannot work does not
// keep a node from starting, but it never replaces one that works. Node loop thread only; the ports are shared.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/loop.h"
#include "net/tls_port.h"
#include "server/certificate_expiries.h"
#include "server/config.h"
#include "server/kafka_listeners.h"

namespace walrus::server {

class NodeCertificates {
 public:
  /// `config` outlives the object.
  explicit NodeCertificates(const Config& config) : config_(config) {}
  /// Reads the files, if the configuration names any.
  Status open();
  /// Why the certificate in use cannot work, if it cannot.
  Status check() const;

  void reload();
  /// From now on reloads when the files have changed.
  void watch(io::Loop& loop);

  // Null without TLS.
  const net::TlsPort* clients() const { return clients_.get(); }
  const net::TlsPort* kafka_clients(const KafkaListener& listener) const;
  const net::TlsPort* admin() const { return admin_.get(); }  ///< the handshake needs no certificate of the client
  const net::TlsPort* called_by_nodes() const { return called_by_nodes_.get(); }
  const net::TlsPort* calls_nodes() const { return calls_nodes_.get(); }

  /// When the certificate or one of its issuers expires, in seconds since 1970; 0 without TLS.
  std::int64_t expires() const { return expiries_.of_chain; }
  const std::vector<health::CertificateExpiry>& expiries() const { return expiries_.list; }

 private:
  struct Fault {
    std::string text;
    bool certain = true;  // false: clients may call the node by another name, or check none
  };
  struct Loaded {
    std::shared_ptr<const security::TlsContext> clients;
    std::shared_ptr<const security::TlsContext> admin;
    std::shared_ptr<const security::TlsContext> called_by_nodes;
    std::shared_ptr<const security::TlsContext> calls_nodes;
    std::map<std::string, Fault> faults;  // by what they are about: the time, the CA, a host
    std::string warning;
    CertificateExpiries expiries;
  };
  Result<Loaded> load() const;
  void add_host_faults(const security::Certificates& chain, Loaded& loaded) const;
  /// Switches to the current files, unless they are worse than those in use.
  Status replace();
  void note_in_use(Loaded& loaded, std::string fingerprint);
  /// Changes with the content of any of the files.
  std::string fingerprint_of_files() const;
  void poll_files();

  const Config& config_;
  std::unique_ptr<net::TlsPort> clients_;
  std::unique_ptr<net::TlsPort> tls_only_;  // like clients_, but requires TLS whatever --tls-clients says
  std::unique_ptr<net::TlsPort> admin_;
  std::unique_ptr<net::TlsPort> called_by_nodes_;
  std::unique_ptr<net::TlsPort> calls_nodes_;
  CertificateExpiries expiries_;
  std::map<std::string, Fault> faults_;  // of the certificate in use
  std::string in_use_;                   // fingerprint of the files in use
  std::string last_seen_;                // fingerprint of the files at the last poll
  std::string refused_;                  // fingerprint of the files whose refusal was logged
  io::Timer next_poll_;
};

}  // namespace walrus::server
