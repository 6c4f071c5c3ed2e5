// Lists and aborts transactions.
#include "admin/transactions.h"

#include <cstdint>
#include <optional>

#include "http/handlers/handlers.h"
#include "http/handlers/support.h"

namespace walrus::http {

Handled list_transactions(Exchange& exchange) {
  const metadata::ViewPtr view = exchange.context.metadata.view();
  if (view->version() == 0) co_return fail(ErrorCode::kRaftNotInitialized);
  const auto page = admin::list_transactions(exchange.call(), *view, exchange.parameters.text("topic").value_or(""));
  co_return json_response(api::transactions_json(page, exchange.context.loop.wall_ms()));
}

Handled abort_transaction(Exchange& exchange) {
  WALRUS_CO_ASSIGN(const std::uint64_t number, exchange.parameters.number("serial", 1, UINT64_MAX, 1));
  const auto serial = exchange.parameters.has("serial") ? std::optional(number) : std::nullopt;
  co_return co_await changed_by(exchange, admin::abort_transaction(exchange.call(), exchange.name, serial));
}

}  // namespace walrus::http
