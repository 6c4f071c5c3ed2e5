// When the certificates in a node's TLS files expire, and which of them connections cannot do without. Any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "health/facts.h"
#include "security/certificates.h"

namespace walrus::server {

struct CertificateFiles {
  security::Certificates chain = {};           ///< --tls-cert; not empty
  security::Certificates node_cas = {};        ///< --tls-ca
  security::Certificates node_anchors = {};    ///< those of them that are trusted
  security::Certificates client_cas = {};      ///< --tls-client-ca
  security::Certificates client_anchors = {};  ///< those of them that are trusted
};

struct CertificateExpiries {
  std::int64_t of_chain = 0;  ///< when others begin to refuse the node's certificate, in seconds since 1970
  /// All certificates that are needed, and the first few to expire of the others.
  std::vector<health::CertificateExpiry> list = {};
};

CertificateExpiries find_expiries(const CertificateFiles& files);

}  // namespace walrus::server
