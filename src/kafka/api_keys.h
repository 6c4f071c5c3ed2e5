// The keys of the requests that a connection treats specially. api.cc lists all APIs.
#pragma once

#include <cstdint>

namespace walrus::kafka {

inline constexpr std::int16_t kProduceKey = 0;
inline constexpr std::int16_t kFetchKey = 1;
inline constexpr std::int16_t kMetadataKey = 3;
inline constexpr std::int16_t kOffsetCommitKey = 8;
inline constexpr std::int16_t kJoinGroupKey = 11;
inline constexpr std::int16_t kSyncGroupKey = 14;
inline constexpr std::int16_t kSaslHandshakeKey = 17;
inline constexpr std::int16_t kApiVersionsKey = 18;
inline constexpr std::int16_t kInitProducerIdKey = 22;
inline constexpr std::int16_t kAddPartitionsToTxnKey = 24;
inline constexpr std::int16_t kAddOffsetsToTxnKey = 25;
inline constexpr std::int16_t kEndTxnKey = 26;
inline constexpr std::int16_t kTxnOffsetCommitKey = 28;
inline constexpr std::int16_t kSaslAuthenticateKey = 36;
inline constexpr std::int16_t kShareFetchKey = 78;
inline constexpr std::int16_t kShareAcknowledgeKey = 79;

}  // namespace walrus::kafka
