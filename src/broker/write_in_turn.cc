#include "broker/write_in_turn.h"

#include <utility>

#include "io/flow_sender.h"

namespace walrus::broker {
namespace {

io::Flow<Result<Offset>> write_when_admitted(Broker& broker, std::string partition, FinishedBatch batch,
                                             std::string name) {
  io::FlowSender sender(broker.admission(), std::move(name), [client = *batch.client] {
    const auto alive = client.lock();
    return alive && alive->is_delayed;
  });
  const std::size_t bytes = batch.bytes.size();
  co_await sender.admitted(bytes);
  if (batch.client->expired()) co_return fail(ErrorCode::kUnavailable, "its client is gone");
  const io::TimePoint begun = broker.loop().turn_time();
  Result<Offset> first = co_await io::completion<Result<Offset>>([&](auto done) {
    batch.done = std::move(done);
    broker.write(partition, std::move(batch));
    broker.flush();
  });
  sender.finish(bytes, broker.loop().turn_time() - begun);
  co_return first;
}

}  // namespace

void write_in_turn(Broker& broker, std::string partition, FinishedBatch batch, std::string sender) {
  auto done = std::move(batch.done);
  broker.flows().start(write_when_admitted(broker, std::move(partition), std::move(batch), std::move(sender)),
                       std::move(done));
}

}  // namespace walrus::broker
