// A producer snapshot with arbitrary content, which gets a correct checksum. What is decoded must survive a round trip,
// and can be truncated and expired.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "producers/producer_snapshot.h"

using walrus::producers::ProducerSnapshot;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const walrus::PartitionId partition(7);
  const std::string content(reinterpret_cast<const char*>(data), size);
  (void)ProducerSnapshot::decode(content, partition, {});
  std::string header = "WALRUSP1";
  walrus::append_little(header, walrus::crc32c(content));
  auto snapshot = ProducerSnapshot::decode(header + content, partition, {});
  if (!snapshot) return 0;
  const auto again = ProducerSnapshot::decode(snapshot->encode(partition, {}), partition, {});
  WALRUS_ASSERT(again && again->end == snapshot->end && again->table.size() == snapshot->table.size());
  snapshot->table.truncate(snapshot->end.offset);
  snapshot->table.forget_silent_since({});
  return 0;
}
