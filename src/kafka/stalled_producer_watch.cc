#include "kafka/stalled_producer_watch.h"

#include "kafka/api_keys.h"

namespace walrus::kafka {

void StalledProducerWatch::on_request(std::int16_t key) {
  if (state_ == State::kShared) return;
  idle_time_ = {};
  switch (key) {
    case kAddOffsetsToTxnKey:
      state_ = State::kOffsetsAdded;
      break;
    case kInitProducerIdKey:
    case kEndTxnKey:
      state_ = State::kNoOffsetsAdded;
      break;
    case kApiVersionsKey:
    case kMetadataKey:
    case kSaslHandshakeKey:
    case kSaslAuthenticateKey:
    case kAddPartitionsToTxnKey:
      break;
    default:
      state_ = State::kShared;
  }
}

bool StalledProducerWatch::add_idle_time(std::chrono::milliseconds time) {
  if (state_ != State::kOffsetsAdded) return false;
  idle_time_ += time;
  return idle_time_ > kTimeout;
}

}  // namespace walrus::kafka
