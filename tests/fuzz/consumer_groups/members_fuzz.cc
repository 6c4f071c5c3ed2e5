// The input as a classic consumer's subscription, as its assignment, and as the stored members of a group.
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>

#include "base/assert.h"
#include "consumer_groups/consumer_protocol.h"
#include "consumer_groups/member_encoding.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus::consumer_groups;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  std::ignore = parse_subscription(bytes);
  if (const auto read = parse_assignment(bytes)) {
    WALRUS_ASSERT(parse_assignment(encode_assignment(read->partitions, 0))->partitions == read->partitions);
  }
  if (walrus::peer::GroupHandover message; message.ParseFromString(bytes)) {
    const walrus::peer::GroupHandover once = encode(decode_assigned(message));
    WALRUS_ASSERT(encode(decode_assigned(once)).SerializeAsString() == once.SerializeAsString());
  }
  return 0;
}
