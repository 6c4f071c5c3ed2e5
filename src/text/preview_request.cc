#include "text/preview_request.h"

#include <nlohmann/json.hpp>

#include <string_view>
#include <utility>

#include "admin/promotions.h"
#include "api/shared_forms.h"
#include "base/text_encoding.h"
#include "broker/deletion_preview.h"
#include "protocol/words.h"
#include "text/admin/requests.h"

namespace walrus::text {
namespace {

io::Flow<Result<admin::DeletionPreview>> preview(broker::Broker& broker, admin::Call call, protocol::Request request) {
  using enum protocol::Verb;
  if (std::string_view rest = request.payload;
      request.verb == kMirror && upper_case(protocol::take_word(rest)) == "PROMOTE") {
    WALRUS_CO_ASSIGN(const admin::Promotion promotion, parse_promotion(rest));
    WALRUS_CO_ASSIGN(auto deletions, co_await admin::deletions_by_promotion(call, promotion));
    co_return co_await broker::preview_deletions(broker.partition_reader(), call, std::move(deletions), broker.loop());
  }
  if (request.verb == kGrant || request.verb == kRevoke) {
    WALRUS_CO_TRY(co_await execute_user_request(call, request));
    co_return co_await broker::preview_planned(broker.partition_reader(), call, broker.loop());
  }
  if (request.verb != kCreate && request.verb != kAlter && request.verb != kDefaults && request.verb != kTrim &&
      request.verb != kDelete) {
    co_return fail(ErrorCode::kInvalidArgument,
                   "PREVIEW takes CREATE, ALTER, DEFAULTS, TRIM, DELETE, GRANT, REVOKE or MIRROR PROMOTE");
  }
  if (request.verb == kTrim && request.topic.ends_with("#0") && !call.metadata.view()->find_partition(request.topic)) {
    request.topic.remove_suffix(2);
  }
  WALRUS_CO_TRY(co_await execute_topic_request(call, request, broker.topic_defaults(), broker.loop()));
  co_return co_await broker::preview_planned(broker.partition_reader(), call, broker.loop());
}

}  // namespace

TextFlow execute_preview(broker::Broker& broker, const admin::Call& call, std::string_view text) {
  WALRUS_CO_ASSIGN(const protocol::Request request, protocol::parse_request(text));
  WALRUS_CO_ASSIGN(const admin::DeletionPreview found, co_await preview(broker, broker::dry_run_of(call), request));
  co_return api::json_text(api::preview_json(found));
}

}  // namespace walrus::text
