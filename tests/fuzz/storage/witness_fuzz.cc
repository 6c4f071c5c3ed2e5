// A shard's witness and a file of lengths, with arbitrary content: as they are, and inside right checksums. Recovery
// must end, and a second one must find no damage.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/crc32c.h"
#include "io/witness_file.h"
#include "sim_node.h"
#include "storage/layout.h"
#include "storage/lengths/length_table.h"
#include "storage/wal/witness.h"

namespace storage = walrus::storage;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 1 || size > walrus::io::WitnessFile::kMaxContentBytes) return 0;
  const bool with_checksums = (data[0] & 1) != 0;
  const std::string bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  std::string lengths = with_checksums ? "WALLENS1" + bytes.substr(0, bytes.size() / 24 * 24) : bytes;
  if (with_checksums) walrus::append_little<std::uint32_t>(lengths, walrus::crc32c(lengths));
  if (const auto table = storage::decode_lengths(lengths)) {
    WALRUS_ASSERT(storage::decode_lengths(storage::encode_lengths(*table)) == *table);
  }

  storage::fuzz::SimNode node;
  const std::string witness = storage::layout::shard_witness(storage::fuzz::kNode, 0);
  node.put(storage::layout::wal_slot(storage::layout::wal_directory(storage::fuzz::kNode, 0), 1), {});
  node.put(storage::layout::node_lengths(storage::fuzz::kNode), lengths);
  node.put(witness, bytes);
  if (with_checksums) WALRUS_ASSERT(walrus::io::WitnessFile(node.disk(), witness).write(bytes).has_value());
  WALRUS_ASSERT(storage::recover(node.disk(), storage::fuzz::kNode).has_value());
  const auto again = storage::recover(node.disk(), storage::fuzz::kNode);
  WALRUS_ASSERT(again && again->damage.empty());
  return 0;
}
