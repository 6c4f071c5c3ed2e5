// The groups of a partition as its leader lists them, and the encoding of that list between nodes. Nodes of earlier
// versions pass the encoded list on to their clients, so it is the JSON of CURSORS. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace walrus::cursors {

struct GroupRow {
  std::string name;
  Offset offset;
  Offset committed;           ///< the position that Raft has
  Offset end;                 ///< of the partition
  bool of_kafka = false;      ///< a consumer group
  std::string type = {};      ///< "queue", "share" or "consumer"; empty for a cursor and a classic consumer group
  std::uint32_t members = 0;  ///< of a consumer group or share group
  bool has_offset = true;     ///< false: a consumer group has committed none, and `offset` is the partition's start
  bool inactive = false;      ///< see metadata::Inactivity
};
using GroupList = std::vector<GroupRow>;

std::string group_list_json(const GroupList& list);
/// kCorrupt when malformed.
Result<GroupList> parse_group_list(std::string_view json);

}  // namespace walrus::cursors
