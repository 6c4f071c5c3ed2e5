// The handshake on a new connection: AUTH if the client has a user or a token, then HELLO. HELLO is needed in four
// cases: the client wants to send more than 64 KiB in one request (docs/reference/text-protocol.md, Large requests), it
// has several addresses and must know that this node can serve, it wants to know which values are null, or the
// connection has TLS, where the server may reject a certificate only at the first request.
#pragma once

#include <string_view>

#include "stream.h"
#include "walrus/client/connection.h"
#include "walrus/client/result.h"

namespace walrus::client {

/// The start of the request that logs in with a token. The token follows.
inline constexpr std::string_view kAuthByToken = "AUTH OAUTHBEARER ";

/// Logs in and negotiates options.max_frame_bytes and options.nulls on a new connection, within connect_timeout. A
/// server that does not know HELLO is assumed to accept such frames; one that does not know nulls has none. Fails if
/// the server cannot serve at the moment. Errors are kCannotConnect, or kDenied when a retry cannot help; their text is
/// only the reason. `token`: empty unless the client logs in with one.
Result<void> greet(Stream& stream, const Options& options, std::string_view token);

/// Returns the error of greet(), or one that says "wrong port". Both the port between the nodes and a client port may
/// ask for a certificate, so it then sends a HELLO without TLS, to which only a client port replies.
Error explain_refusal(Error error, const Endpoint& endpoint, const Options& options);

}  // namespace walrus::client
