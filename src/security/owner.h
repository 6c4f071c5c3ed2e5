// The identity in a certificate.
#pragma once

#include <string>

namespace walrus::security {

struct Owner {
  /// "CN=shop,O=Example". Without a common name, its first alternative name comes first: "DNS=shop.example,O=Example".
  /// A certificate without any name has "SHA256=" and its fingerprint.
  std::string subject = {};
};

}  // namespace walrus::security
