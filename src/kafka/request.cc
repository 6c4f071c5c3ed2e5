#include "kafka/request.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "kafka/api_keys.h"
#include "kafka_protocol/api_versions.h"

namespace walrus::kafka {
namespace {

const Api* find_api(std::int16_t key) {
  const auto found = std::ranges::find(apis(), key, &Api::key);
  return found == apis().end() ? nullptr : &*found;
}

std::string not_served(const RequestHeader& header, const Api* api) {
  const std::string requested = fmt::format("Kafka API key {} version {}", header.key, header.version);
  if (api == nullptr) return requested + " (docs/clients/kafka.md lists those that are served)";
  const char* const remedy = header.version < api->oldest ? ". Upgrade the client, or raise the Kafka version in its "
                                                            "settings (docs/clients/moving-from-kafka.md#old-clients)"
                                                          : "";
  return fmt::format("{} ({} is served in the versions {} to {}){}", requested, api->name, api->oldest, api->newest,
                     remedy);
}

}  // namespace

Result<RequestHeader> take_header(std::string_view& request) {
  RequestHeader header;
  std::optional<std::string_view> client_id;
  Reader reader(request, 0, false);
  reader(header.key, header.version, header.correlation, client_id);
  WALRUS_TRY(reader.status());
  header.client_id = client_id.value_or("");
  request = reader.rest();
  return header;
}

void handle_request(const Context& context, const Caller& caller, const RequestHeader& header, std::string_view body,
                    Responder::Done done, Responder::Wait wait) {
  if (caller.origin->request++ == 0) {
    caller.stay->began = context.loop.turn_time();
    caller.origin->connection = context.loop.random();
    caller.origin->connected_at = context.metadata.view()->version();
  }
  const Api* const api = find_api(header.key);
  const bool served = api != nullptr && header.version >= api->oldest && header.version <= api->newest;
  if (!served && header.key == kApiVersionsKey) {
    Responder responder(header.correlation, 0, false, false, std::move(done));
    return responder.send(served_versions(KafkaError::kUnsupportedVersion));
  }
  if (!served) return done(fail(ErrorCode::kUnsupported, not_served(header, api)));
  const bool comes_before_login =
      header.key == kApiVersionsKey || header.key == kSaslHandshakeKey || header.key == kSaslAuthenticateKey;
  if (!comes_before_login && caller.authorizer != nullptr && caller.authorizer->lacks_login(*caller.user)) {
    return done(
        fail(ErrorCode::kNotAllowed,
             fmt::format("{} {}", api->name, caller.user->token ? "after its token has expired" : "without a login")));
  }
  if (header.key != kProduceKey && header.key != kFetchKey) {
    if (const Status room = context.flows->has_room(); !room) return done(fail(room.error()));
  }
  const bool flexible = header.version >= api->first_flexible;
  Responder responder(header.correlation, header.version, flexible, flexible && header.key != kApiVersionsKey,
                      std::move(done), std::move(wait));
  responder.count_errors_in(*context.counters);
  responder.report_throttle_time(caller.throttle_time);
  Reader reader(body, header.version, flexible);
  if (flexible) reader.skip_tags();
  api->handle(context, caller, reader, std::move(responder));
}

}  // namespace walrus::kafka
