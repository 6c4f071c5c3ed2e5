// The certificates of a node, the connections that they protect, and its first user: made from the configuration.
//
// Failure: open() names the setting and the file that is wrong. A file that is wrong when it is read again is logged,
// and the node goes on with what it had. Node loop thread only; the ports are shared.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "access/login.h"
#include "base/result.h"
#include "metadata.pb.h"
#include "net/client/user_rates.h"
#include "net/tls_port.h"
#include "security/password_checker.h"
#include "server/config.h"

namespace walrus::server {

class NodeSecurity {
 public:
  /// `config` outlives the object.
  static Result<std::unique_ptr<NodeSecurity>> open(const Config& config);

  /// Reads the certificates again.
  void reload();

  // Null without TLS.
  const net::TlsPort* clients() const { return clients_.get(); }
  const net::TlsPort* admin() const { return admin_.get(); }  ///< needs no certificate of the client
  const net::TlsPort* called_by_nodes() const { return called_by_nodes_.get(); }
  const net::TlsPort* calls_nodes() const { return calls_nodes_.get(); }

  security::PasswordChecker& passwords() { return passwords_; }
  access::LoginCounters& logins() { return logins_; }
  net::UserRates& user_rates() { return user_rates_; }

  /// The command that makes the first administrator; none when the configuration names nobody.
  const std::optional<metadata::Command>& first_user() const { return first_user_; }
  /// When the node's certificate ends, in seconds since 1970; 0 without TLS.
  std::int64_t certificate_expires() const;

 private:
  explicit NodeSecurity(const Config& config) : config_(config) {}
  struct Contexts {
    std::shared_ptr<const security::TlsContext> clients;
    std::shared_ptr<const security::TlsContext> admin;
    std::shared_ptr<const security::TlsContext> called_by_nodes;
    std::shared_ptr<const security::TlsContext> calls_nodes;
  };
  Result<Contexts> load() const;

  const Config& config_;
  std::unique_ptr<net::TlsPort> clients_;
  std::unique_ptr<net::TlsPort> admin_;
  std::unique_ptr<net::TlsPort> called_by_nodes_;
  std::unique_ptr<net::TlsPort> calls_nodes_;
  security::PasswordChecker passwords_;
  access::LoginCounters logins_;
  net::UserRates user_rates_;
  std::optional<metadata::Command> first_user_;
};

/// For a cluster that is open to all: warns if other machines can reach it. The addresses are those that clients are
/// told; none for a port that there is not.
void warn_if_reachable(const Config& config, const std::string& client_address, const std::string& kafka_address);

}  // namespace walrus::server
