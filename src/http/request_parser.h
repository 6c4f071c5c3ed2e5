// Parses one HTTP/1.1 request with Boost.Beast: first its head, then, if that is wanted, its body.
//
// Each call gets all the bytes of its part so far, and removes them from `input` once the part is complete. Failure:
// kTooLarge, or kInvalidArgument; the connection cannot go on after either. Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/limits.h"
#include "base/result.h"
#include "http/message.h"

namespace walrus::http {

class RequestParser {
 public:
  explicit RequestParser(std::size_t max_head_bytes = limits::kMaxHttpHeadBytes);
  ~RequestParser();

  /// Nothing while more bytes are needed.
  Result<std::optional<Request>> take_head(std::string_view& input);
  Result<std::optional<std::string>> take_body(std::string_view& input, std::size_t max_bytes);

  /// The most that a body of `max_bytes` may take up with the framing of its chunks.
  static std::size_t max_framed_bytes(std::size_t max_bytes) { return max_bytes + max_bytes / 8; }

 private:
  struct Beast;
  std::unique_ptr<Beast> beast_;
  std::size_t max_head_bytes_;
  std::size_t parsed_ = 0;  // bytes of the input that are already parsed
};

std::string_view reason_phrase(int status);

}  // namespace walrus::http
