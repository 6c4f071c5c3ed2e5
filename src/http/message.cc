#include "http/message.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "http/request_parser.h"

namespace walrus::http {

Response json_text_response(std::string json, int status) {
  return {.status = status, .content_type = "application/json", .body = std::move(json += '\n')};
}

Response json_response(const Json& json, int status) { return json_text_response(api::json_text(json), status); }

std::string head_of(const Response& response, Framing framing) {
  std::string head = fmt::format("HTTP/1.1 {} {}\r\n", response.status, reason_phrase(response.status));
  const bool has_content = response.status != 204 && response.status != 304;
  if (has_content) head += fmt::format("Content-Type: {}\r\n", response.content_type);
  if (has_content && framing != Framing::kStream) head += fmt::format("Content-Length: {}\r\n", response.body.size());
  bool says_caching = false;
  for (const auto& [name, value] : response.headers) {
    head += fmt::format("{}: {}\r\n", name, value);
    says_caching = says_caching || name == "Cache-Control";
  }
  if (!says_caching) head += "Cache-Control: no-store\r\n";
  if (response.status == 503) head += "Retry-After: 1\r\n";
  head += framing == Framing::kKeepAlive ? "Connection: keep-alive\r\n" : "Connection: close\r\n";
  return head +
         "X-Content-Type-Options: nosniff\r\n"
         "Cross-Origin-Resource-Policy: same-origin\r\n"
         "Content-Security-Policy: default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'; "
         "require-trusted-types-for 'script'\r\n\r\n";
}

int status_of(ErrorCode code) {
  using enum ErrorCode;
  const auto is = [code](auto... codes) { return (... || (code == codes)); };
  if (is(kInvalidArgument, kInvalidTopicName, kIncomplete, kInvalidTimestamp)) return 400;
  if (is(kLoginFailed)) return 401;
  if (is(kNotAllowed)) return 403;
  if (is(kTopicNotFound, kNotFound)) return 404;
  if (is(kConflict, kExists, kRefused, kUnsupported, kTokenFenced, kProducerFenced, kUnknownProducer, kOutOfSequence,
         kDuplicate)) {
    return 409;
  }
  if (is(kUnexpectedEnd)) return 412;
  if (is(kTooLarge)) return 413;
  if (is(kOffsetOutOfRange)) return 416;
  if (is(kRaftNotInitialized, kNotLeader, kFenced, kTooManyProducers, kEarlierBatchesUnknown, kUnavailable, kOverloaded,
         kShuttingDown, kTimedOut, kDetached)) {
    return 503;
  }
  if (is(kOutcomeUnknown)) return 504;
  return is(kDiskFull, kMetadataFull) ? 507 : 500;
}

Json problem_json(const Error& error, int status) {
  return {{"status", status},
          {"code", error_label(error_name(error.code))},
          {"detail", error.message()},
          {"outcome", error.code == ErrorCode::kOutcomeUnknown ? "unknown" : "not_done"}};
}

Response problem_response(const Json& problem) {
  Response response = json_response(problem, problem["status"].get<int>());
  response.content_type = "application/problem+json";
  return response;
}

}  // namespace walrus::http
