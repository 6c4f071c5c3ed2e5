// Expires checkpoints, and deletes the objects that the oldest kept checkpoint proves dead: it does not need them, and
// their upload can never be recorded after it. Dead objects stay dead, so a late or repeated deletion does no harm.
// Keys that Walrus does not write are left alone, and so is everything while another timeline has a hold. The sweep
// deletes only after a claim (claim.h), so its proof is valid for whoever continues the timeline. While no claim can be
// written, it deletes after a listing of the claims, and only with an operator's consent.
//
// A full bucket takes no checkpoint that could prove a deleted topic dead. So while claims are stuck and only the last
// complete checkpoint is left, the sweep deletes the objects of partitions that have been deleted for the whole window
// (Options::keep), although that checkpoint lists them.
//
// The sweep also notices objects that are missing or too short (missing_uploads.h).
//
// Failure: the next sweep begins anew. kFenced: see claim.h. Loop thread only.
#pragma once

#include <cstdint>
#include <map>

#include "backup/service/context.h"

namespace walrus::backup {

/// Since when sweeps of a full bucket have known each partition to be deleted.
using DeletedSince = std::map<std::uint64_t, io::TimePoint>;

io::Flow<Status> sweep(const Context& context, DeletedSince& deleted);

}  // namespace walrus::backup
