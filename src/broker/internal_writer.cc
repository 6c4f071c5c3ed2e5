#include "broker/internal_writer.h"

#include <utility>

#include "admin/topics.h"
#include "broker/broker.h"

namespace walrus::broker {

void append_internally(io::Loop& loop, const ShardDirectory& directory, const std::string& partition, std::string batch,
                       io::Done done) {
  directory.post_to_owner(partition, [partition, bytes = std::move(batch),
                                      done = io::on_loop(loop, std::move(done))](Broker& broker) mutable {
    auto write = [&broker, partition, bytes = std::move(bytes), done = std::move(done)](const auto& created) mutable {
      if (!created) return done(Status(fail(created.error())));
      auto written = [done = std::move(done)](const Result<Offset>& first) mutable {
        done(first ? Status() : fail(first.error()));
      };
      broker.write(partition, {.bytes = std::move(bytes), .records = 1, .done = std::move(written)});
      broker.flush();
    };
    admin::create_topic(admin::Call::of_node(broker.metadata()),
                        {.name = partition, .partitions = 1, .rotates_leader = true, .if_missing = true},
                        broker.topic_defaults(), std::move(write));
  });
}

}  // namespace walrus::broker
