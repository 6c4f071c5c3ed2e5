// A Producer, a Consumer and a Worker on a topic with partitions, while each node is killed in turn.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <mutex>
#include <set>
#include <thread>

#include "tests/harness/node.h"
#include "walrus/client/consumer.h"
#include "walrus/client/partitions.h"
#include "walrus/client/producer.h"
#include "walrus/client/worker.h"

namespace walrus::test {
namespace {

TEST(ClientLoops, SurviveTheDeathOfEachNode) {
  Cluster cluster(3);
  cluster.start();
  std::string addresses;
  for (std::size_t number = 1; number <= 3; ++number) {
    addresses += (number > 1 ? ",127.0.0.1:" : "127.0.0.1:") + std::to_string(cluster.node(number).client_port());
  }
  client::Client client(addresses);
  ASSERT_TRUE(client.register_topic("orders", "replicas=3 partitions=3 segment_entries=70").get());

  std::atomic<std::uint32_t> consumed = 0;
  std::jthread consumer([&](const std::stop_token& stop) {
    std::array<std::uint32_t, 3> next{0, 1, 2};
    const auto ran =
        client::Consumer(client, {"orders", "billing"}).run(stop, [&](const auto& record, std::uint32_t partition) {
          EXPECT_EQ(record.value, std::to_string(next.at(partition)));
          next.at(partition) += 3;
          ++consumed;
        });
    EXPECT_TRUE(ran) << ran.error().message();
  });
  std::mutex mutex;
  std::set<std::string> done;
  std::atomic<std::size_t> worked = 0;
  std::jthread worker([&](const std::stop_token& stop) {
    const auto ran = client::Worker(client, {"orders", "mail", 4, 2s}).run(stop, [&](const client::Record& record) {
      const std::scoped_lock lock(mutex);
      done.emplace(record.value);
      worked = done.size();
      return true;
    });
    EXPECT_TRUE(ran) << ran.error().message();
  });

  client::Producer producer(addresses);
  std::uint32_t sent = 0;
  for (std::size_t number = 1; number <= 3; ++number) {
    for (int i = 0; i < 300; ++i, ++sent) {
      if (i == 150) {
        ASSERT_TRUE(producer.flush());
        cluster.node(number).kill_hard();
      }
      producer.send(client::partition_name("orders", sent % 3), {std::to_string(sent)});
    }
    ASSERT_TRUE(eventually([&] { return consumed == sent && worked == sent; })) << consumed << " " << worked;
    cluster.node(number).start_and_wait();
    ASSERT_EQ(run({walrus_cli_path(), "--addr", addresses, "status", "--wait", "50"}).ended.code, 0);
  }
  consumer = {};
  worker = {};
  EXPECT_EQ(client.groups("orders#2").get()->at(1).committed, sent / 3);
  cluster.stop();
}

}  // namespace
}  // namespace walrus::test
