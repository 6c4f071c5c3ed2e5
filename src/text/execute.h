// Decodes a request into a call of broker/ or admin/, and encodes its result as the reply.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/broker.h"
#include "text/reply_sink.h"
#include "text/verb_actions.h"

namespace walrus::text {

/// Which function of admin/requests.h executes a verb.
enum class AdminArea : std::uint8_t { kNone, kTopics, kNodes, kTransactions, kUsers };
constexpr AdminArea admin_area(protocol::Verb verb) {
  using enum protocol::Verb;
  const auto is = [verb](auto... verbs) { return (... || (verb == verbs)); };
  if (is(kRegister, kCreate, kTopics, kDescribe, kSettings, kDefaults, kAlter, kTrim, kDelete, kRecover, kPreview)) {
    return AdminArea::kTopics;
  }
  if (is(kNodes, kDrain, kRemove)) return AdminArea::kNodes;
  if (is(kTransactions, kAbort)) return AdminArea::kTransactions;
  return is(kUsers, kSetUser, kDelUser, kRights, kGrant, kRevoke) ? AdminArea::kUsers : AdminArea::kNone;
}

/// Whether the request has to be executed by the shard of its partition. Other requests stay on the shard of their
/// connection, which knows the client.
constexpr bool needs_owner(protocol::Verb verb) {
  return verb != protocol::Verb::kProducer && verb != protocol::Verb::kState && verb != protocol::Verb::kCursors &&
         !moves_group(verb) && admin_area(verb) == AdminArea::kNone;
}

/// Executes any verb but HELLO, AUTH, METRICS, STATS, SCRUB, RESTORE, CHECKPOINT, MIRRORS and MIRROR. Call it on the
/// loop of `broker`, and call broker.flush() afterwards.
void execute(broker::Broker& broker, const protocol::Request& request, const std::shared_ptr<ReplySink>& sink,
             std::uint64_t slot);

}  // namespace walrus::text
