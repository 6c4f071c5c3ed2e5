// The texts with which a node refuses a whole connection. Clients recognize them, so they never change.
#pragma once

namespace walrus::protocol {

inline constexpr const char* kTooManyConnections = "too many connections";
inline constexpr const char* kOnlyTls = "this port takes TLS connections only";

}  // namespace walrus::protocol
