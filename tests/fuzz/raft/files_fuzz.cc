// The vote file, the witness, snapshot files and the members in an entry: what decodes encodes to the same bytes. Files
// are tried with their own checksum, and again with a correct one to reach the code after that check.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "raft/snapshot.h"
#include "raft/vote.h"
#include "raft/witness.h"

namespace raft = walrus::raft;

namespace {

void check(const std::string& file) {
  if (const auto vote = raft::decode_vote(file)) WALRUS_ASSERT(raft::encode_vote(*vote) == file);
  if (const auto witness = raft::decode_witness(file)) {
    WALRUS_ASSERT(raft::decode_witness(raft::encode_witness(*witness)) == *witness);
  }
  if (const auto snapshot = raft::decode_snapshot(file)) {
    const auto again = raft::decode_snapshot(raft::encode_snapshot(*snapshot));
    WALRUS_ASSERT(again && *again == *snapshot);
  }
  raft::SnapshotCheck in_pieces;
  for (std::size_t at = 0; at < file.size(); at += 3) in_pieces.add(std::string_view(file).substr(at, 3));
  WALRUS_ASSERT(in_pieces.finish("").has_value() || !raft::decode_snapshot(file));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string file(reinterpret_cast<const char*>(data), size);
  if (const auto members = raft::decode_members(file)) {
    const auto again = raft::decode_members(raft::encode_members(*members));
    WALRUS_ASSERT(again && *again == *members);
  }
  if (const auto command = raft::command_of_payload(file)) WALRUS_ASSERT(command->size() + 4 <= file.size());
  check(file);
  if (file.size() < 4) return 0;
  walrus::store_little(file.data() + file.size() - 4,
                       walrus::crc32c(std::string_view(file).substr(0, file.size() - 4)));
  check(file);
  return 0;
}
