#include "kafka/stalled_producer_watch.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <initializer_list>

#include "kafka/api_keys.h"

namespace walrus::kafka {
namespace {

bool stalls_after(std::initializer_list<std::int16_t> keys) {
  StalledProducerWatch watch;
  for (const std::int16_t key : keys) watch.on_request(key);
  return watch.add_idle_time(std::chrono::hours(1));
}

TEST(StalledProducerWatch, SilenceCountsOnlyBetweenAddOffsetsAndTheEndOfTheTransaction) {
  EXPECT_TRUE(stalls_after({kApiVersionsKey, kSaslHandshakeKey, kSaslAuthenticateKey, kMetadataKey, kInitProducerIdKey,
                            kAddOffsetsToTxnKey, kAddPartitionsToTxnKey}));
  EXPECT_TRUE(stalls_after({kAddOffsetsToTxnKey, kEndTxnKey, kAddOffsetsToTxnKey}));
  EXPECT_FALSE(stalls_after({}));
  EXPECT_FALSE(stalls_after({kInitProducerIdKey, kAddPartitionsToTxnKey}));
  EXPECT_FALSE(stalls_after({kAddOffsetsToTxnKey, kEndTxnKey}));
  EXPECT_FALSE(stalls_after({kAddOffsetsToTxnKey, kInitProducerIdKey}));
}

TEST(StalledProducerWatch, AConnectionWithOtherRequestsIsLeftAlone) {
  EXPECT_FALSE(stalls_after({kProduceKey, kAddOffsetsToTxnKey}));
  EXPECT_FALSE(stalls_after({kAddOffsetsToTxnKey, kTxnOffsetCommitKey}));
}

TEST(StalledProducerWatch, EachRequestRestartsTheTimeout) {
  StalledProducerWatch watch;
  for (const std::int16_t key : {kAddOffsetsToTxnKey, kAddPartitionsToTxnKey, kAddOffsetsToTxnKey}) {
    watch.on_request(key);
    EXPECT_FALSE(watch.add_idle_time(StalledProducerWatch::kTimeout));
  }
  EXPECT_TRUE(watch.add_idle_time(std::chrono::seconds(1)));
}

}  // namespace
}  // namespace walrus::kafka
