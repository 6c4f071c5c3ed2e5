// What the witness of a Raft member says (docs/internals/format/witness.md): a second copy of its id and its vote, and
// how far its log must reach. It names only what was durable already, so a crash cannot make an intact log look
// damaged.
//
// Blocking; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/witness_file.h"
#include "raft/log_files.h"
#include "raft/vote.h"

namespace walrus::raft {

struct Witness {
  RaftId id;
  Vote vote;
  LogPosition log;
  bool has_other_voters = false;  ///< also true while the member does not know the group

  friend bool operator==(const Witness&, const Witness&) = default;
};

std::string encode_witness(const Witness& witness);
Result<Witness> decode_witness(std::string_view bytes);
/// Nothing if there is no file. kCorrupt with the path for damage.
Result<std::optional<Witness>> read_witness(const io::WitnessFile& file);

/// A member that has lost its files has another id than that of its disk. Only such a member has this file.
std::string member_id_path(const std::string& directory);
/// Nothing if there is no file. kCorrupt with the path for damage.
Result<std::optional<RaftId>> load_member_id(io::Disk& disk, const std::string& directory);
Status save_member_id(io::Disk& disk, const std::string& directory, RaftId id);

}  // namespace walrus::raft
