// TRANSACTIONS and ABORT.
#include <nlohmann/json.hpp>

#include <utility>

#include "admin/transactions.h"
#include "api/shared_forms.h"
#include "text/admin/requests.h"

namespace walrus::text {

TextFlow execute_transaction_request(const admin::Call& call, const protocol::Request& request, const io::Loop& loop) {
  if (request.verb == protocol::Verb::kAbort) {
    co_return plain_ok(co_await admin::abort_transaction(call, std::string(request.name), std::nullopt));
  }
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await admin::current_view(call, access::Action::kListTopics));
  co_return api::json_text(api::transactions_json(admin::list_transactions(call, *view), loop.wall_ms()));
}

}  // namespace walrus::text
