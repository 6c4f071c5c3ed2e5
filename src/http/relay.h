// Serves the administrative routes to a client of the text protocol, which sends the verb API
// (docs/internals/adr/0084). Admin loop only.
#pragma once

#include <string>

#include "http/exchange.h"

namespace walrus::http {

/// `text` is "<method> <path> [<JSON object of parameters>]". Gives the JSON of the response; empty for none.
io::Flow<Result<std::string>> serve_relayed(Context& context, access::Caller caller, std::string text);

}  // namespace walrus::http
