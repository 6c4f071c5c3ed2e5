#include "http/relay.h"

#include <memory>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "http/admission.h"
#include "protocol/words.h"

namespace walrus::http {
namespace {

class RelayChannel final : public Channel {
 public:
  explicit RelayChannel(const Context& context) : context_(context) {}

  void park() override {}
  bool ending() const override { return context_.stopping; }
  Status check_memory() const override { return {}; }
  std::shared_ptr<const cursors::Requester> requester() override { return std::make_shared<cursors::Requester>(); }
  io::Flow<Status> stream(std::string /*events*/) override { co_return needs_admin_port(); }
  Status check_private() const override { return fail(ErrorCode::kUnsupported, "API takes no password; use SETUSER"); }
  io::Flow<Status> log_in(std::string /*user*/, std::string /*password*/) override { co_return needs_admin_port(); }
  io::Flow<Status> sign_in(access::IdentityProvider::SignIn /*sign_in*/) override { co_return needs_admin_port(); }

 private:
  static Status needs_admin_port() { return fail(ErrorCode::kUnsupported, "only the admin port serves this"); }

  const Context& context_;
};

/// Records, logins and passwords have verbs of their own, which keep to the limits of the text protocol.
bool can_be_relayed(const Route& route) {
  const bool is_api = route.exposure == Exposure::kStatus || route.exposure == Exposure::kFull;
  return is_api && route.kind == RequestClass::kAdmin &&
         (route.method == "GET" || !route.pattern.starts_with("/v1/login"));
}

}  // namespace

io::Flow<Result<std::string>> serve_relayed(Context& context, access::Caller caller, std::string text) {
  if (context.stopping) co_return fail(ErrorCode::kShuttingDown);
  if (text.size() > limits::kMaxHttpParametersBytes) co_return fail(ErrorCode::kTooLarge, "the parameters");
  std::string_view body = text;
  Request request{.method = std::string(protocol::take_word(body))};
  request.target = protocol::take_word(body);
  RelayChannel channel(context);
  Exchange exchange{context, channel, std::move(request), std::make_shared<access::Caller>(std::move(caller))};
  WALRUS_CO_ASSIGN(const std::vector<std::string> path, split_path(exchange.request.path()));
  const Route* const route = find_route(path, exchange).route;
  if (route == nullptr || !can_be_relayed(*route)) {
    co_return fail(ErrorCode::kUnsupported, "no such administrative route");
  }
  WALRUS_CO_TRY(check_arguments(*route, exchange));
  WALRUS_CO_TRY(exchange.parameters.add_body(body));
  WALRUS_CO_TRY(exchange.parameters.check_names(route->parameters));
  WALRUS_CO_TRY(authorize(*route, exchange));
  Result<Response> response = co_await route->handler(exchange);
  if (!response) co_return fail(error_for(exchange.request, response.error()));
  if (response->body.ends_with('\n')) response->body.pop_back();
  co_return std::move(response->body);
}

}  // namespace walrus::http
