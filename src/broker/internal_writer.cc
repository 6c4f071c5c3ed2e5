#include "broker/internal_writer.h"

#include <utility>

#include "admin/topics.h"
#include "broker/broker.h"

namespace walrus::broker {

namespace {

io::Flow<Status> create_and_append(Broker& broker, std::string partition, std::string batch) {
  WALRUS_CO_TRY(co_await admin::create_topic(
      admin::Call::of_node(broker.metadata()),
      {.name = partition, .partitions = 1, .is_native = true, .if_missing = true}, broker.topic_defaults()));
  WALRUS_CO_TRY(co_await io::completion<Result<Offset>>([&](auto done) {
    broker.write(partition, {.bytes = std::move(batch), .conditions = {.records = 1}, .done = std::move(done)});
    broker.flush();
  }));
  co_return Status();
}

}  // namespace

void append_internally(io::Loop& loop, const ShardDirectory& directory, const std::string& partition, std::string batch,
                       io::Done done) {
  directory.post_to_owner(partition, [partition, batch = std::move(batch),
                                      done = io::on_loop(loop, std::move(done))](Broker& broker) mutable {
    broker.flows().start(create_and_append(broker, partition, std::move(batch)), std::move(done));
  });
}

}  // namespace walrus::broker
