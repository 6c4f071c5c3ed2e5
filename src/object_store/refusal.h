// What an S3 server or an STS says when it refuses a request. Pure; safe with any bytes.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "http_client/client.h"

namespace walrus::object_store {

struct Refusal {
  std::string code;  ///< such as "AccessDenied"; empty if the response has none
  std::string text;  ///< for people: status, code, the server's message and its id of the request
};

/// A server may repeat what it was sent, so the `secrets` are redacted.
Refusal read_refusal(const http_client::Response& response, std::initializer_list<std::string_view> secrets);

}  // namespace walrus::object_store
