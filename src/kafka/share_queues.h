// Calls the work queues of a share group: one in each partition that it reads, with the name of the group.
// Loop thread only.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "cursors/group_call.h"
#include "kafka/api.h"
#include "protocol/read_requests.h"

namespace walrus::kafka {

inline constexpr const char* kShareGroupNameRule =
    "the name of a share group is 1 to 1,024 bytes of UTF-8, and not _shared";
bool valid_share_group(std::string_view name);

using QueueDone = std::function<void(const Result<cursors::GroupResponse>&)>;
/// Calls about one partition and group reach its leader in order. A `position` other than an offset becomes the call's
/// offset. `done` runs on the context's loop, never before this returns.
void call_queue(const Context& context, const std::string& partition, cursors::GroupCall call, QueueDone done,
                protocol::Position position = {});
/// call_queue() as a step of a flow.
io::Flow<Result<cursors::GroupResponse>> await_queue(const Context& context, std::string partition,
                                                     cursors::GroupCall call, protocol::Position position = {});

}  // namespace walrus::kafka
