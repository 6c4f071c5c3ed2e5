// Lists the mirrors.
#include "api/mirrors.h"

#include "http/handlers/handlers.h"
#include "http/handlers/support.h"

namespace walrus::http {

Handled list_mirrors(Exchange& exchange) {
  const metadata::ViewPtr view = exchange.context.metadata.view();
  if (view->version() == 0) co_return fail(ErrorCode::kRaftNotInitialized);
  const std::string topic = exchange.parameters.text("topic").value_or("");
  co_return json_response(
      api::mirrors_json(admin::describe_mirrors(exchange.call(), *view, exchange.context.loop.wall_ms(), topic)));
}

}  // namespace walrus::http
