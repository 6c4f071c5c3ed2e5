// The old message formats of a source. The input is the body of one message, which gets a right size and CRC.
#include <boost/crc.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/assert.h"
#include "base/bytes.h"
#include "mirror/message_set.h"
#include "storage/record_batch.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const std::string_view body(reinterpret_cast<const char*>(data), size);
  boost::crc_32_type crc;
  crc.process_bytes(body.data(), body.size());
  std::string bytes(16, '\0');
  store_big<std::uint64_t>(bytes.data(), 1'000);
  store_big<std::uint32_t>(bytes.data() + 8, static_cast<std::uint32_t>(4 + size));
  store_big<std::uint32_t>(bytes.data() + 12, crc.checksum());
  bytes.append(body).append(body);
  std::string_view rest = bytes;
  const auto batch = mirror::take_old_messages(rest);
  WALRUS_ASSERT(!batch || (storage::check_batch(*batch) && rest.size() < bytes.size()));
  return 0;
}
