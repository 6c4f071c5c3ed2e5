// The requests of Kafka's protocol that a mirror sends, with the versions that it speaks.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace walrus::mirror {

struct Api {
  std::int16_t key;
  std::string_view name;
  std::int16_t oldest;
  std::int16_t newest;
  std::int16_t first_flexible;
};

inline constexpr Api kFetchById{1, "Fetch", 10, 13, 12};
inline constexpr Api kFetchByName{1, "Fetch", 10, 12, 12};
inline constexpr Api kListOffsets{2, "ListOffsets", 4, 6, 6};
inline constexpr Api kMetadata{3, "Metadata", 7, 12, 9};
inline constexpr Api kOffsetFetch{9, "OffsetFetch", 5, 8, 6};
inline constexpr Api kFindCoordinator{10, "FindCoordinator", 1, 3, 3};
inline constexpr Api kListGroups{16, "ListGroups", 1, 4, 3};
inline constexpr Api kSaslHandshake{17, "SaslHandshake", 1, 1, 2};
inline constexpr Api kApiVersions{18, "ApiVersions", 0, 0, 3};
inline constexpr Api kOffsetForLeaderEpoch{23, "OffsetForLeaderEpoch", 3, 4, 4};
inline constexpr Api kDescribeAcls{29, "DescribeAcls", 1, 3, 2};
inline constexpr Api kDescribeConfigs{32, "DescribeConfigs", 1, 4, 4};
inline constexpr Api kSaslAuthenticate{36, "SaslAuthenticate", 0, 0, 2};
inline constexpr Api kDescribeShareGroupOffsets{90, "DescribeShareGroupOffsets", 0, 1, 0};

/// A source that lacks one of these is refused at once, since some are first needed long after a copy has begun.
inline constexpr std::array kRequiredApis{kFetchByName,     kListOffsets, kMetadata,        kOffsetFetch,
                                          kFindCoordinator, kListGroups,  kDescribeConfigs, kOffsetForLeaderEpoch};
/// The first version of Kafka that has all of kRequiredApis.
inline constexpr std::string_view kOldestKafka = "2.3";

}  // namespace walrus::mirror
