// Tells the offline tools that a node has lost a part of a write-ahead log (docs/internals/adr/0055). Blocking.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/file.h"

namespace walrus::storage {

/// The name inside the file layout::promises_lost_at().
inline constexpr std::string_view kLossBoundName = "promises lost at";

/// Open segments that were opened up to this version of the metadata may lack records, even if they have no file.
/// Nothing if the node knows of no such loss.
std::optional<std::uint64_t> find_record_loss(io::Disk& disk, const std::string& node);

}  // namespace walrus::storage
