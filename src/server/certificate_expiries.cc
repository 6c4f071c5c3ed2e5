#include "server/certificate_expiries.h"

#include <algorithm>
#include <string>
#include <utility>

namespace walrus::server {
namespace {

constexpr std::size_t kMaxUnneededExpiries = 8;

std::int64_t expiry_of(const security::Certificate& certificate) {
  return security::end_of(certificate.get()).time_since_epoch().count();
}

std::string name_of_ca(const security::Certificate& ca) {
  const std::string name = security::common_name(ca.get());
  return name.empty() ? security::subject_name(ca.get()) : name;
}

}  // namespace

CertificateExpiries find_expiries(const CertificateFiles& files) {
  security::Certificates needed = security::verified_chain(files.chain, files.node_anchors);
  CertificateExpiries expiries{.of_chain = expiry_of(std::ranges::min(needed, {}, expiry_of))};
  // Clients usually trust the root, and so need the CAs above the one that nodes trust.
  for (std::size_t i = 0; i < files.node_cas.size(); ++i) {
    security::Certificates above = files.node_cas;
    above.insert(above.begin(), needed.back());
    const security::Certificate issuer = security::verified_chain(above, {}).back();
    if (issuer == needed.back()) break;
    needed.push_back(issuer);
  }
  // The node does not know which CAs its clients use, but no client can log in after the last one has expired.
  if (!files.client_anchors.empty()) needed.push_back(std::ranges::max(files.client_anchors, {}, expiry_of));
  const auto add = [&](const char* flag, const security::Certificates& file) {
    for (const security::Certificate& one : file) {
      expiries.list.push_back({.name = one == files.chain.front() ? "" : name_of_ca(one),
                               .flag = flag,
                               .expires = expiry_of(one),
                               .needed = std::ranges::count(needed, one) > 0});
    }
  };
  add("--tls-cert", files.chain);
  add("--tls-ca", files.node_cas);
  add("--tls-client-ca", files.client_cas);
  std::ranges::sort(expiries.list, {},
                    [](const health::CertificateExpiry& one) { return std::pair(!one.needed, one.expires); });
  expiries.list.resize(std::min(expiries.list.size(), needed.size() + kMaxUnneededExpiries));
  return expiries;
}

}  // namespace walrus::server
