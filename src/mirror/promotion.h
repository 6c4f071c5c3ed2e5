// The steps of a promotion that need no source (docs/internals/adr/0060):
//
//   halt the partitions → ask their leaders for the ends, which are the cuts → promote, with the record
//
// Failure: a cut that no leader tells in time is recorded as uncertain. After an error the topics may be halted, or
// some of them promoted; the same call finishes the job. Loop thread only.
#pragma once

#include <map>
#include <string>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/source.h"

namespace walrus::mirror {

/// Gives the record with its cuts.
io::Flow<Result<metadata::PromotionRecord>> halt_and_promote(Context& context, metadata::PromotionRecord record);

/// Finds where the source has records past a cut, in the topics that the mirror has promoted and still selects. Returns
/// the text of a notice for each such topic.
/// `topics`: from the last describe() of `source`.
io::Flow<std::map<std::string, std::string>> find_growth_after_promotion(Context& context, std::string name,
                                                                         Source& source, const SourceTopics& topics);

}  // namespace walrus::mirror
