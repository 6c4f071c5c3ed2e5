#include "http/admission.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/refusal_log.h"
#include "protocol/refusal_texts.h"
#include "protocol/topic_name.h"

namespace walrus::http {
namespace {

bool is_api(const Request& request) { return request.path().starts_with("/v1"); }

std::optional<Refusal> check_transport(const Route& route, const Exchange& exchange, const Identity& identity) {
  const PortOptions& port = exchange.context.port;
  if (port.needs_tls && !identity.uses_tls()) return Refusal{{ErrorCode::kNotAllowed, "this port speaks HTTPS"}, 400};
  if (port.needs_certificate && !identity.has_certificate()) {
    return Refusal{{ErrorCode::kNotAllowed, "this page needs a client certificate"}, 403};
  }
  const bool any_name = identity.uses_tls() || (route.exposure == Exposure::kMetrics && !port.loopback);
  if (const Status host = check_host(exchange.request, port); !host && !any_name) return Refusal{host.error(), 421};
  // Other sites may link to the console, and to /metrics.
  const bool is_link = route.exposure == Exposure::kMetrics && exchange.request.header("sec-fetch-mode") == "navigate";
  if (route.exposure == Exposure::kPage || is_link) return std::nullopt;
  if (const Status origin = check_origin(exchange.request); !origin) return Refusal{origin.error(), 403};
  return std::nullopt;
}

}  // namespace

io::Flow<std::optional<Refusal>> admit(const Match& match, Exchange& exchange, Identity& identity,
                                       bool only_monitoring) {
  const Request& request = exchange.request;
  if (match.allowed.empty()) {
    co_return Refusal{
        {ErrorCode::kNotFound, is_api(request) ? "no such route; /v1/openapi.json lists them" : "no such page"}};
  }
  if (match.route == nullptr) co_return Refusal{{ErrorCode::kUnsupported, "only " + match.allowed}, 405, match.allowed};
  const Route& route = *match.route;
  if (route.exposure == Exposure::kProbe) co_return std::nullopt;
  if (only_monitoring && !route.is_monitoring()) {
    co_return Refusal{{ErrorCode::kOverloaded, protocol::kTooManyConnections}};
  }
  if (auto refusal = check_transport(route, exchange, identity)) {
    log_refusal(fmt::format("HTTP client {}: {}", exchange.caller->address, refusal->error.detail));
    co_return refusal;
  }
  if (route.exposure == Exposure::kPage) co_return std::nullopt;
  // A scraper with a wrong password gets what a client without one gets.
  if (const Status known = co_await identity.identify(request); !known) {
    if (!route.is_monitoring() || known.error().code != ErrorCode::kLoginFailed) co_return Refusal{known.error()};
  }
  if (route.exposure == Exposure::kFull) {
    if (const Status full = check_full_api(request, exchange.context.port, exchange.open_to_all()); !full) {
      co_return Refusal{full.error(), 403};
    }
  }
  if (const Status valid = check_arguments(route, exchange); !valid) co_return Refusal{valid.error()};
  if (const Status allowed = authorize(route, exchange); !allowed) co_return Refusal{allowed.error()};
  if (!request.header("content-encoding").empty() && request.header("content-encoding") != "identity") {
    co_return Refusal{{ErrorCode::kUnsupported, "a body with a Content-Encoding; send it uncompressed"}, 415};
  }
  co_return std::nullopt;
}

Status check_arguments(const Route& route, Exchange& exchange) {
  if (!exchange.topic.empty() && !protocol::valid_topic_name(exchange.topic)) {
    return fail(ErrorCode::kInvalidTopicName, "a topic is named by 1 to 249 bytes of UTF-8 without blanks");
  }
  if (route.exposure != Exposure::kStatus && route.exposure != Exposure::kFull) return {};
  WALRUS_TRY(exchange.parameters.add_query(exchange.request.query()));
  if (exchange.parameters.has("password")) {
    return fail(ErrorCode::kInvalidArgument, "a password belongs in the body, since URLs are logged");
  }
  return exchange.parameters.check_names(route.parameters);
}

Status authorize(const Route& route, Exchange& exchange) {
  if (route.action == access::Action::kNone) return {};
  const Status allowed = exchange.authorizer().check(*exchange.caller, route.action, exchange.topic, exchange.name);
  if (!allowed && route.kind == RequestClass::kAdmin) {
    admin::audit_refusal(*exchange.caller, exchange.call().change, allowed.error());
  }
  return allowed;
}

Error error_for(const Request& request, Error error) {
  if (error.code == ErrorCode::kOutcomeUnknown && request.changes_nothing()) error.code = ErrorCode::kUnavailable;
  return error;
}

Response response_to(const Refusal& refusal, const Exchange& exchange) {
  const Error error = error_for(exchange.request, refusal.error);
  int status = refusal.status != 0 ? refusal.status : status_of(error.code);
  const bool a_login_may_help = !exchange.caller->logged_in() || exchange.authorizer().lacks_login(*exchange.caller);
  if (refusal.status == 0 && error.code == ErrorCode::kNotAllowed && a_login_may_help) status = 401;
  const bool is_bare = refusal.status != 0 || error.code == ErrorCode::kNotFound;
  Response response = is_api(exchange.request)
                          ? problem_response(problem_json(error, status))
                          : Response{.status = status, .body = (is_bare ? error.detail : error.message()) + '\n'};
  if (!refusal.allowed.empty()) response.headers.emplace_back("Allow", refusal.allowed);
  if (status == 401) {
    // A Basic challenge would make a browser show its own password dialog in front of the console.
    const bool has_token = !bearer_token(exchange.request).empty();
    const bool of_script = has_token || !exchange.request.header("x-requested-with").empty();
    std::string challenge = of_script ? "Bearer realm=\"walrus\"" : "Basic realm=\"walrus\"";
    if (has_token) challenge += ", error=\"invalid_token\"";  // RFC 6750, 3.1
    response.headers.emplace_back("WWW-Authenticate", challenge);
  }
  return response;
}

}  // namespace walrus::http
