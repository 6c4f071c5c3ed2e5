// Decoded text is the same however the input is split into pieces; binary bytes come out as they went in.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/assert.h"
#include "cli/text_decoder.h"

namespace {

struct Decoded {
  bool understood;
  std::string text;
};

Decoded decode(std::string_view bytes, std::size_t piece, bool binary) {
  walrus::cli::TextDecoder decoder(binary);
  Decoded result{.understood = true};
  for (; result.understood && !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) {
    result.understood = decoder.feed(bytes.substr(0, piece), result.text);
  }
  result.understood = result.understood && decoder.finish(result.text);
  return result;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  WALRUS_ASSERT(decode(bytes, 3, true).text == bytes);
  // UTF-16 without a byte order mark is detected in the first piece alone, so that a terminal's line is not delayed.
  constexpr std::size_t kEnoughToLookAt = 8;
  const Decoded whole = decode(bytes, std::max<std::size_t>(size, 1), false);
  const Decoded pieces = decode(bytes, kEnoughToLookAt, false);
  WALRUS_ASSERT(whole.understood == pieces.understood);
  WALRUS_ASSERT(!whole.understood || whole.text == pieces.text);
  return 0;
}
