// ShareFetch and ShareAcknowledge (share.h).
#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "kafka/handlers/groups.h"
#include "kafka/handlers/share.h"
#include "kafka/share_queues.h"
#include "kafka/share_request.h"

namespace walrus::kafka {
namespace {

KafkaError check_share_request(const Caller& caller, const ShareAcknowledgeRequest& request,
                               const ShareFetchRequest* fetch) {
  if (!request.group) return KafkaError::kInvalidRequest;
  const KafkaError denied = group_error(caller, metadata::Operation::kRead, *request.group);
  if (denied != KafkaError::kNone) return denied;
  const std::size_t id_bytes = request.member.value_or("").size();
  if (!valid_share_group(*request.group) || id_bytes == 0 || id_bytes > consumer_groups::kMaxMemberIdBytes) {
    return KafkaError::kInvalidRequest;
  }
  const bool opens = request.session_epoch == kOpenShareSession;
  if (fetch == nullptr) return opens ? KafkaError::kInvalidShareSessionEpoch : KafkaError::kNone;
  const bool wants_records =
      fetch->max_records != 0 || fetch->max_bytes != 0 || fetch->min_bytes != 0 || fetch->max_wait_ms != 0;
  const bool acknowledges = std::ranges::any_of(request.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, [](const auto& partition) { return !partition.batches.empty(); });
  });
  return (request.renews && wants_records) || (opens && acknowledges) ? KafkaError::kInvalidRequest : KafkaError::kNone;
}

ShareSessions::Found begin_share_request(const Context& context, const Caller& caller,
                                         const ShareAcknowledgeRequest& request) {
  const ShareSessionIndex::Name name(*request.group, *request.member);
  return caller.share_sessions->begin_request(context, caller.authorizer, name, request.session_epoch);
}

io::Flow<> await_share_fetch(std::unique_ptr<ShareRequest> request, Responder responder) {
  responder.send(co_await request->fetch(responder));
}

/// For a session that another connection has opened, perhaps on this shard. `user` is a copy.
io::Flow<ShareAcknowledgeResponse> acknowledge_in_other_session(const Context& context,
                                                                std::shared_ptr<access::Caller> user,
                                                                const ShareAcknowledgeRequest& request) {
  const auto found = context.share_sessions->find(ShareSessionIndex::Name(*request.group, *request.member));
  std::shared_ptr<ShareSession> session = found ? found->session.lock() : nullptr;
  if (!session || session->ended()) co_return ShareAcknowledgeResponse{.error = KafkaError::kShareSessionNotFound};
  if (const KafkaError error = session->begin_request(request.session_epoch); error != KafkaError::kNone) {
    co_return ShareAcknowledgeResponse{.error = error};
  }
  ShareRequest acknowledgements(context, {.authorizer = found->authorizer, .user = std::move(user)}, std::move(session),
                                request);
  co_return co_await acknowledgements.finish_acknowledgements();
}

/// Asks one shard after the other. After an error about its epoch, a later shard may still have a newer session.
io::Flow<ShareAcknowledgeResponse> acknowledge_on_any_shard(const Context& context, const Caller& caller,
                                                            const ShareAcknowledgeRequest& request) {
  KafkaError error = KafkaError::kShareSessionNotFound;
  const auto user = caller.user ? std::make_shared<access::Caller>(*caller.user) : nullptr;
  const auto ask = [&request, user](const Context& there, auto done) {
    there.flows->start(io::then(acknowledge_in_other_session(there, user, request), std::move(done)));
  };
  for (std::size_t shard = 0; context.shards != nullptr && shard < context.shards->shards.size(); ++shard) {
    auto response = co_await context.shards->call<ShareAcknowledgeResponse>(context.loop, shard, ask);
    if (response.error == KafkaError::kNone) co_return response;
    if (response.error != KafkaError::kShareSessionNotFound) error = response.error;
  }
  co_return ShareAcknowledgeResponse{.error = error};
}

}  // namespace

void handle_share_fetch(const Context& context, const Caller& caller, const ShareFetchRequest& request,
                        Responder responder) {
  if (const KafkaError error = check_share_request(caller, request.common, &request); error != KafkaError::kNone) {
    return responder.send(ShareFetchResponse{.error = error});
  }
  auto [session, error] = begin_share_request(context, caller, request.common);
  if (!session) return responder.send(ShareFetchResponse{.error = error});
  auto fetch = std::make_unique<ShareRequest>(context, caller, std::move(session), request);
  context.flows->start(await_share_fetch(std::move(fetch), std::move(responder)));
}

io::Flow<> handle_share_acknowledge(const Context& context, const Caller& caller,
                                    const ShareAcknowledgeRequest& request, Responder responder) {
  if (const KafkaError error = check_share_request(caller, request, nullptr); error != KafkaError::kNone) {
    co_return responder.send(ShareAcknowledgeResponse{.error = error});
  }
  auto [session, error] = begin_share_request(context, caller, request);
  if (session) {
    ShareRequest acknowledgements(context, caller, std::move(session), request);
    co_return responder.send(co_await acknowledgements.finish_acknowledgements());
  }
  if (error != KafkaError::kShareSessionNotFound) co_return responder.send(ShareAcknowledgeResponse{.error = error});
  responder.send(co_await acknowledge_on_any_shard(context, caller, request));
}

}  // namespace walrus::kafka
