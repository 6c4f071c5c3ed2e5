// Texts of refusals that clients recognize, so they never change.
#pragma once

namespace walrus::protocol {

// These refuse a whole connection.
inline constexpr const char* kTooManyConnections = "too many connections";
inline constexpr const char* kOnlyTls = "this port takes TLS connections only";

/// Ends the refusal of a DENY for an unknown name.
inline constexpr const char* kOrFutureUser = ", or give future_user (acl add: --future-user) if that user comes later";

}  // namespace walrus::protocol
