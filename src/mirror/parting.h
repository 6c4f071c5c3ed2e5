// Finds the offsets at which partitions of this cluster diverge from those of the site that was promoted from it.
//
// The promotion's cut is only an upper bound: this cluster may have lost records that the other site had copied, and
// have given their offsets again, for instance after a restore. Two logs that have the same record at one offset are
// the same before it. So what is common ends with the last equal record, and the offsets after it that have no record
// at either site. A record that the source has deleted or compacted proves nothing, unless the partition still ends
// exactly at the cut, as after a planned switch-over.
//
// Failure: kUnavailable names the partition. Loop thread only.
#pragma once

#include <span>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/source.h"

namespace walrus::mirror {

struct Parting {
  metadata::PartitionPtr partition;
  Uuid source_topic_id;
  Offset cut;              ///< the promotion's cut
  Offset offset = {};      ///< output: the offset at which the sites diverge
  bool is_proved = false;  ///< output: an equal record was found
};

/// `described`: from the last describe() of `source`.
io::Flow<Status> find_partings(Context& context, Source& source, const SourceTopics& described, std::span<Parting> all);

}  // namespace walrus::mirror
