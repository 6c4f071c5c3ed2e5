// The compressor alone, and within the write queues of brokers.
#include "broker/compressor.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/memory_pools.h"
#include "metadata/state/partitions/topic_settings.h"
#include "storage/plain_batch.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

class TopicCompression : public BrokerTest {
 protected:
  TopicCompression() : BrokerTest(3, 40) {
    cluster_.raise_level(2);
    create("logs");
  }

  static std::string batch_with(const std::string& value, storage::Codec codec) {
    storage::BatchBuilder builder;
    builder.add(value, 1);
    return compressed_batch(builder.finish(Offset(0)), codec);
  }
  void set_type(const std::string& type) {
    const metadata::PartitionPtr logs = cluster_.view()->find_partition("logs");
    metadata::Command command;
    auto& change = *command.mutable_set_topic_options();
    change.set_topic_id(logs->id.value());
    change.set_expected_version(logs->topic->options_version);
    metadata::write_configs({{"compression.type", type}}, *change.mutable_configs());
    ASSERT_TRUE(cluster_.apply(command).status);
  }
};

TEST_F(TopicCompression, ChangesNothingButTheCodec) {
  Compressor compressor(loop_, {});
  storage::DecompressionBudget budget;
  const std::string value(100'000, 'v');
  for (int pair = 0; pair < 25; ++pair) {
    const auto to = static_cast<storage::Codec>(pair % 5);
    const auto batch = std::make_shared<std::string>(batch_with(value, static_cast<storage::Codec>(pair / 5)));
    const auto job = compressor.start(batch, {.codec = to}, [] {});
    run();
    EXPECT_EQ(storage::check_batch(*batch).value().codec(), to);
    EXPECT_EQ(storage::plain(SharedBytes(*batch), budget).value().view(), batch_with(value, storage::Codec::kNone));
  }
}

TEST_F(TopicCompression, WaitsWhileGrownBatchesFillItsMemory) {
  Compressor compressor(loop_, {});
  const std::string small =
      batch_with(std::string(kLargestMemory.recompressed / 5 + 10'000, 'v'), storage::Codec::kZstd);
  std::size_t finished = 0;
  std::vector<std::shared_ptr<CompressionJob>> jobs(7);
  for (auto& job : jobs) job = compressor.start(std::make_shared<std::string>(small), {}, [&] { ++finished; });
  world_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(finished, 5u);
  jobs.front().reset();
  world_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(finished, 6u);
}

TEST_F(TopicCompression, ReportsNothingAfterAJobOrTheCompressorIsGone) {
  io::Task at_helper;
  auto compressor = std::make_unique<Compressor>(loop_, [&](io::Task task) { at_helper = std::move(task); });
  for (const bool cancels : {true, false}) {
    auto job = compressor->start(std::make_shared<std::string>(batch_with("v", storage::Codec::kGzip)), {},
                                 [] { ADD_FAILURE() << "the job has reported"; });
    run();
    ASSERT_TRUE(at_helper);
    if (cancels) {
      job.reset();
    } else {
      compressor.reset();
    }
    std::exchange(at_helper, nullptr)();
    run();
  }
}

TEST_F(TopicCompression, KeepsTheOrderThroughRollsAndChangesOfTheConfig) {
  constexpr std::uint64_t kBatches = 400;
  const std::vector<std::string> types = {"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"};
  std::mt19937_64 random(test_seed());
  std::uint64_t written = 0;
  for (std::uint64_t i = 0; i < kBatches; ++i) {
    if (i % 25 == 0) set_type(types[random() % types.size()]);
    const auto check = [&written, i](const Result<Offset>& first) {
      EXPECT_EQ(first.value_or(Offset(kBatches + 1)).value(), i);
      ++written;
    };
    const std::string value(random() % 40'000, 'v');
    node(1).broker.write("logs", {.bytes = batch_with(value, static_cast<storage::Codec>(random() % 5)),
                                  .conditions = {.records = 1},
                                  .done = check,
                                  .source = FrontEnd::kKafka});
    node(1).broker.flush();
    if (random() % 3 == 0) world_.step();
    if (random() % 40 == 0) settle();
  }
  for (int i = 0; i < 500 && written < kBatches; ++i) {
    settle();
    world_.run_for(std::chrono::milliseconds(20));
  }
  EXPECT_EQ(written, kBatches);
  EXPECT_GE(cluster_.view()->find_partition("logs")->segments.size(), 10u);
}

}  // namespace
}  // namespace walrus::broker
