#include "consumer_groups/handover.h"

#include <string>
#include <utility>

#include "io/message.h"

namespace walrus::consumer_groups {

void receive_handover(io::Loop& loop, const CoordinatorDirectory& coordinators, const io::Message& message,
                      io::Reply reply) {
  auto handover = io::parse_header<peer::GroupHandover>(message, peer::GROUP_HANDOVER);
  if (!handover) return reply(fail(handover.error()));
  auto done = io::on_loop(loop, [reply = std::move(reply)](GroupError error) mutable {
    if (error != GroupError::kNone) return reply(fail(ErrorCode::kConflict, "another node coordinates the group"));
    reply(io::Message{.type = peer::GROUP_HANDOVER_REPLY});
  });
  const std::string group = handover->group();
  coordinators.post_to_owner(
      group, [handover = *std::move(handover), done = std::move(done)](Coordinator& coordinator) mutable {
        coordinator.take_over(handover, std::move(done));
      });
}

}  // namespace walrus::consumer_groups
