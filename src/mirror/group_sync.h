// Copies the offsets that the source's consumer groups have committed in a mirror's topics, and the start offsets
// of its share groups.
//
// Offsets that the source no longer has are only reported, until a promotion deletes them. The reason: offsets also
// vanish when a topic is deleted by mistake, and a promotion has verified that the topic is still there.
//
// Failure: what it cannot do is in the notices. Loop thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/flow.h"
#include "mirror/notices.h"
#include "mirror/source.h"

namespace walrus::mirror {

struct SyncedGroups {
  Notices notices = {};
  std::uint64_t copied = 0;      ///< groups with offsets in the topics
  std::uint64_t unselected = 0;  ///< groups that do not match the mirror's pattern
};

enum class SyncPurpose : std::uint8_t {
  kRefresh,  ///< leaves out the inactive groups that the source does not list: there may be ever more of them
  kVerification,
  kPromotion,  ///< all offsets are copied anew, and none may be in an open transaction
};

/// REQUIRES: the last describe() of `source` has succeeded.
io::Flow<SyncedGroups> sync_groups(Context& context, std::string mirror, Source& source,
                                   std::vector<metadata::TopicPtr> topics, SyncPurpose purpose = SyncPurpose::kRefresh);

/// Adds a warning if the source may hide groups from the mirror's user. A source hides them without an error.
io::Flow<> check_hidden_groups(Source& source, Notices& notices);

}  // namespace walrus::mirror
