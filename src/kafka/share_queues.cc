#include "kafka/share_queues.h"

#include <memory>
#include <utility>

#include "broker/broker.h"
#include "metadata/state/cursors/cursors.h"
#include "protocol/name_word.h"

namespace walrus::kafka {

bool valid_share_group(std::string_view name) { return protocol::can_be_named(name) && name != metadata::kSharedGroup; }

void call_queue(const Context& context, const std::string& partition, cursors::GroupCall call, QueueDone done,
                protocol::Position position) {
  // The broker may copy the callback, but `done` must be destroyed on this loop.
  auto respond = io::on_loop(context.loop, std::move(done));
  broker::GroupRequest request{.call = std::move(call),
                               .position = position,
                               .done = [once = std::make_shared<decltype(respond)>(std::move(respond))](
                                           const auto& result) { (*once)(result); }};
  context.reader.brokers().post_to_owner(partition,
                                         [partition, request = std::move(request)](broker::Broker& broker) mutable {
                                           broker.group(partition, std::move(request));
                                           broker.flush();
                                         });
}

io::Flow<Result<cursors::GroupResponse>> await_queue(const Context& context, std::string partition,
                                                     cursors::GroupCall call, protocol::Position position) {
  co_return co_await io::completion<Result<cursors::GroupResponse>>(
      [&](auto done) { call_queue(context, partition, std::move(call), std::move(done), position); });
}

}  // namespace walrus::kafka
