// Gives this cluster the topics, partitions and configs that a mirror's source has. It deletes nothing.
//
// Each command is a compare-and-set, so two nodes may run it at once. Failure: what it cannot do is in the notices.
// Loop thread only.
#pragma once

#include <string>
#include <vector>

#include "io/flow.h"
#include "mirror/notices.h"
#include "mirror/source.h"

namespace walrus::mirror {

/// No mirror copies such a topic.
bool is_internal_to_source(const SourceTopic& topic);
/// The topics that the mirror's patterns select.
std::vector<const SourceTopic*> selected_topics(const metadata::MirrorConfig& config, const SourceTopics& topics);

/// This cluster has a copy of each partition that the mirror should copy.
bool has_all_partitions(const metadata::View& view, const metadata::MirrorInfo& mirror, const SourceTopics& topics);

/// `topics`: from the last describe() of `source`.
io::Flow<Notices> sync_topics(Context& context, std::string mirror, Source& source, const SourceTopics& topics);

}  // namespace walrus::mirror
