// What a node needs to authenticate clients and other nodes: its certificates, its first user, and the state that all
// logins share.
//
// Failure: open() names the setting and the file that is wrong. Node loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "access/authorizer.h"
#include "access/login.h"
#include "base/result.h"
#include "io/file.h"
#include "metadata.pb.h"
#include "net/client/quota_usage.h"
#include "net/client/user_rates.h"
#include "oidc/provider.h"
#include "security/password_checker.h"
#include "server/config.h"
#include "server/node_admission.h"
#include "server/node_certificates.h"

namespace walrus::server {

class NodeSecurity {
 public:
  /// `config` outlives the object.
  static Result<std::unique_ptr<NodeSecurity>> open(const Config& config);

  /// Begins to read the identity providers' keys. REQUIRES: the node's directory is locked. `disk` outlives the object.
  void start_providers(io::Disk& disk);
  /// True from the start until the node has the keys of every identity provider.
  bool awaits_keys() const { return provider_ && !provider_->has_had_keys(); }

  NodeCertificates& certificates() { return certificates_; }
  NodeAdmission& admission() { return admission_; }
  security::PasswordChecker& passwords() { return passwords_; }
  /// Null without --oidc-issuer.
  oidc::Provider* provider() { return provider_.get(); }
  access::LoginCounters& logins() { return logins_; }
  net::UserRates& user_rates() { return user_rates_; }
  net::QuotaUsage& quota_usage() { return quota_usage_; }

  /// The command that creates the first administrator; empty when the configuration names none.
  const std::optional<metadata::Command>& first_user() const { return first_user_; }

  /// A node without users whose configuration names an administrator denies access until that user is created. So does
  /// a node whose users cannot be read: `stored` is null then.
  access::AtStart access_at_start(const metadata::View* stored) const;

  /// Warns if the node allows everything although an administrator is configured or other machines can reach it, or if
  /// it requires a login that nobody has. Call it with each view: it acts once, when the first administrator exists.
  /// `client_address` is the advertised one.
  void warn_of_access(const metadata::AccessPtr& access, const std::string& client_address,
                      const std::vector<KafkaListener>& kafka_listeners);

 private:
  explicit NodeSecurity(const Config& config) : config_(config), certificates_(config), admission_(config) {}

  const Config& config_;
  NodeCertificates certificates_;
  NodeAdmission admission_;
  security::PasswordChecker passwords_;
  std::unique_ptr<oidc::Provider> provider_;
  access::LoginCounters logins_;
  net::UserRates user_rates_;
  net::QuotaUsage quota_usage_;
  std::optional<metadata::Command> first_user_;
  bool access_checked_ = false;
};

}  // namespace walrus::server
