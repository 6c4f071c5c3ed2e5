// Makes this cluster the standby site of the one that has promoted its topics (docs/internals/adr/0061), and tells
// another cluster of promotions here. Works on any node.
//
// Failure: as in mirrors.h. kOutcomeUnknown: some topics may have been reversed.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "admin/mirrors.h"
#include "admin/topic_configs.h"

namespace walrus::admin {

/// With the topics that the client may describe.
struct ReversalReport {
  std::vector<metadata::PromotionPtr> reversals = {};  ///< the last one of each of the mirror's topics
  std::size_t omitted_topics = 0;                      ///< topics left out to limit the list's size
  std::vector<std::string> unfinished = {};            ///< a sentence for each topic, up to a limit
  std::vector<std::string> warnings = {};
};
/// Creates the mirror, or changes it if it exists.
io::Flow<Result<ReversalReport>> reverse_mirror(Call call, MirrorSources& sources, std::string name,
                                                MirrorChange change, std::chrono::milliseconds timeout);

/// A source gives this config of a topic to a DescribeConfigs that asks for it by name.
inline constexpr std::string_view kPromotionConfig = "walrus.promotion";
/// The values of that config that are not a promotion record in base64.
inline constexpr std::string_view kStillMirrored = "(mirrored)";
inline constexpr std::string_view kNoPromotion = "(none)";
TopicConfig promotion_config(const metadata::View& view, const metadata::TopicInfo& topic);
/// The record has one topic, and names its mirror only if that still exists and has no partitions left. kRefused says
/// why the value has no record. Safe with any bytes.
Result<metadata::PromotionRecord> read_promotion(std::string_view value);

}  // namespace walrus::admin
