// TRANSACTIONS and ABORT.
#include <nlohmann/json.hpp>

#include <utility>

#include "admin/transactions.h"
#include "api/shared_forms.h"
#include "text/admin/requests.h"

namespace walrus::text {

void execute_transaction_request(const admin::Call& call, const protocol::Request& request, const io::Loop& loop,
                                 TextDone done) {
  if (request.verb == protocol::Verb::kAbort) {
    return admin::abort_transaction(call, std::string(request.name), std::nullopt, plain_ok(std::move(done)));
  }
  auto encode = [call, &loop](const metadata::ViewPtr& view) {
    return api::json_text(api::transactions_json(admin::list_transactions(call, *view), loop.wall_ms()));
  };
  admin::current_view(call, access::Action::kListTopics, {}, encoded_by(std::move(encode), std::move(done)));
}

}  // namespace walrus::text
