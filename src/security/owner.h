// The identity in a certificate.
#pragma once

#include <string>

namespace walrus::security {

struct Owner {
  std::string name = {};     ///< its most specific common name; without one, its first alternative name
  std::string subject = {};  ///< "CN=shop,O=Example"
};

}  // namespace walrus::security
