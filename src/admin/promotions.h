// Verifies and promotes mirrored topics, and lists the records of promotions (docs/internals/adr/0060). Works on any
// node.
//
// Failure: as in mirrors.h. kOutcomeUnknown: some topics may have been promoted.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "admin/mirrors.h"
#include "admin/planned_deletions.h"

namespace walrus::admin {

/// The sentences name only topics that the client may describe.
struct VerifyReport {
  std::vector<std::string> differences = {};  ///< none: the copy is complete
  std::vector<std::string> warnings = {};
  std::vector<std::string> not_copied = {};
  std::uint64_t topics = 0;
  std::uint64_t partitions = 0;
  std::uint64_t groups = 0;
  std::uint64_t records = 0;
};
/// A single name that no topic has may be that of a mirror.
io::Flow<Result<VerifyReport>> verify_topics(Call call, MirrorSources& sources, Verification verification);

struct Promotion : TopicSelection {
  bool force = false;  ///< the source is not asked
  std::chrono::milliseconds timeout = std::chrono::minutes(1);
};
struct Promoted {
  metadata::PromotionRecord record = {};   ///< with the topics that the client may describe
  std::vector<std::string> warnings = {};  ///< what may be missing
  std::vector<std::string> not_copied = {};
};
/// Unless it is forced, the topics are verified first. `loop` tells the time.
io::Flow<Result<Promoted>> promote_topics(Call call, MirrorSources& sources, Promotion promotion, const io::Loop& loop);

/// While a topic is mirrored, it keeps what its source has. After its promotion its own retention applies.
io::Flow<Result<std::vector<PlannedDeletion>>> deletions_by_promotion(Call call, TopicSelection selection);

/// A response lists no further topic once it has this many partitions.
inline constexpr std::size_t kMaxListedCuts = 20'000;

struct PromotionList {
  std::vector<Promoted> promotions = {};               ///< the latest first
  std::vector<metadata::PromotionPtr> reversals = {};  ///< the latest first
  std::size_t omitted_topics = 0;                      ///< topics of older records, left out to limit the size
};
/// The promotions and reversals of `topic`, or of all topics if it is empty.
PromotionList list_promotions(const Call& call, const metadata::View& view, std::string_view topic);

}  // namespace walrus::admin
