#include "base/ip_address.h"

#include <arpa/inet.h>

#include <array>

namespace walrus {

std::optional<std::string> canonical_address(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (text.contains('\0')) return std::nullopt;
  in6_addr address{};
  if (std::string v4(text); ::inet_pton(AF_INET, v4.c_str(), &address) == 1) return v4;
  if (::inet_pton(AF_INET6, std::string(text.substr(0, text.find('%'))).c_str(), &address) != 1) return std::nullopt;
  std::array<char, INET6_ADDRSTRLEN> written{};
  const bool is_v4 = IN6_IS_ADDR_V4MAPPED(&address);
  ::inet_ntop(is_v4 ? AF_INET : AF_INET6, &address.s6_addr[is_v4 ? 12 : 0], written.data(), written.size());
  return written.data();
}

}  // namespace walrus
