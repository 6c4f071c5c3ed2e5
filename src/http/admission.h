// Decides from the head of a request whether it is served, before its body is read:
//
//   find the route → TLS, host name and origin → who is it? → does this port serve it? → ACLs → names of parameters
#pragma once

#include <optional>
#include <string>

#include "http/exchange.h"
#include "http/identity.h"
#include "http/routes.h"

namespace walrus::http {

/// Why a request gets no further.
struct Refusal {
  Error error;
  int status = 0;            ///< 0: derived from the error
  std::string allowed = {};  ///< for 405
};

/// `only_monitoring`: the connection is among the last that the port accepts, which are kept for probes and /metrics.
io::Flow<std::optional<Refusal>> admit(const Match& match, Exchange& exchange, Identity& identity,
                                       bool only_monitoring);

/// Checks the names in the path, and takes the parameters of the query.
Status check_arguments(const Route& route, Exchange& exchange);
/// Checks the ACLs that the route needs. A denied change is audited.
Status authorize(const Route& route, Exchange& exchange);

/// A request that changes nothing has no unknown outcome.
Error error_for(const Request& request, Error error);
/// The body is a JSON problem for paths below /v1, and a line of text for all others.
Response response_to(const Refusal& refusal, const Exchange& exchange);

}  // namespace walrus::http
