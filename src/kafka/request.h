// Parses the header of a Kafka request and dispatches the request to its handler.
//
// take_header() identifies the API; handle_request() parses the rest and calls that API's handler (kafka/api.h).
//
// Failure: a truncated request, or an unsupported API or version, closes the connection, as in Kafka. The exception is
// ApiVersions, which clients send first: any version of it gets a response with the supported versions.
// A shard with too many requests in flight closes the connection, too.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/result.h"
#include "kafka/api.h"
#include "kafka/responder.h"

namespace walrus::kafka {

struct RequestHeader {
  std::int16_t key = 0;
  std::int16_t version = 0;
  std::int32_t correlation = 0;
  std::string_view client_id = {};
};

/// Parses and removes the header, except its tagged fields, from `request`. kInvalidArgument when it is truncated.
Result<RequestHeader> take_header(std::string_view& request);

/// `body`: what take_header() has left. `done` and `wait` are as in Responder; `wait` may be null.
void handle_request(const Context& context, const Caller& caller, const RequestHeader& header, std::string_view body,
                    Responder::Done done, Responder::Wait wait);

/// handle_request() with its context bound.
using RequestHandler = std::function<void(const Caller& caller, const RequestHeader& header, std::string_view body,
                                          Responder::Done done, Responder::Wait wait)>;

}  // namespace walrus::kafka
