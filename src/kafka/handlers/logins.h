// Handles SaslHandshake and SaslAuthenticate. The authentication itself is in access/login.h.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/security.h"

namespace walrus::kafka {

void handle_sasl_handshake(const Context& context, const Caller& caller, const SaslHandshakeRequest& request,
                           Responder responder);
io::Flow<> handle_sasl_authenticate(const Context& context, const Caller& caller,
                                    const SaslAuthenticateRequest& request, Responder responder);

}  // namespace walrus::kafka
