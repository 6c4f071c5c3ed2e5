#include "raft/witness.h"

#include "base/bytes.h"
#include "base/checksummed_text.h"
#include "base/state_files.h"
#include "io/stored_file.h"

namespace walrus::raft {
namespace {

constexpr std::size_t kWitnessBytes = 48;
constexpr std::string_view kMemberIdName = "raft member";

}  // namespace

std::string encode_witness(const Witness& witness) {
  std::string bytes;
  append_little<std::uint64_t>(bytes, witness.id.value());
  append_little<std::uint64_t>(bytes, witness.vote.term);
  append_little<std::uint64_t>(bytes, witness.vote.voted_for.value());
  append_little<std::uint64_t>(bytes, witness.log.sequence);
  append_little<std::uint64_t>(bytes, witness.log.appends);
  append_little<std::uint64_t>(bytes, witness.has_other_voters ? 1 : 0);
  return bytes;
}

Result<Witness> decode_witness(std::string_view bytes) {
  if (bytes.size() != kWitnessBytes) return fail(ErrorCode::kCorrupt, "not the witness of a Raft member");
  const auto number_at = [bytes](std::size_t at) { return load_little<std::uint64_t>(bytes.data() + at); };
  return Witness{.id = RaftId(number_at(0)),
                 .vote = {.term = number_at(8), .voted_for = RaftId(number_at(16))},
                 .log = {.sequence = number_at(24), .appends = number_at(32)},
                 .has_other_voters = (number_at(40) & 1) != 0};
}

Result<std::optional<Witness>> read_witness(const io::WitnessFile& file) {
  WALRUS_ASSIGN(const auto bytes, file.read());
  if (!bytes) return std::nullopt;
  const auto witness = decode_witness(*bytes);
  if (!witness) return fail(ErrorCode::kCorrupt, file.path() + ": " + witness.error().detail);
  return *witness;
}

std::string member_id_path(const std::string& directory) { return state_path_in(directory, StateFile::kRaftMember); }

Result<std::optional<RaftId>> load_member_id(io::Disk& disk, const std::string& directory) {
  const auto text = io::read_stored_file(disk, member_id_path(directory));
  if (!text && text.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!text) return fail(text.error());
  const auto id = parse_number_file(kMemberIdName, *text);
  if (!id) return fail(ErrorCode::kCorrupt, member_id_path(directory) + ": its checksum does not match");
  return RaftId(*id);
}

Status save_member_id(io::Disk& disk, const std::string& directory, RaftId id) {
  return disk.replace_file(member_id_path(directory), number_file(kMemberIdName, id.value()));
}

}  // namespace walrus::raft
