// Frames of the text protocol: [u32 little-endian length][text], documented in docs/reference/text-protocol.md.
//
// Happy path: the owner of a connection appends what it reads to a buffer and consumes one event after the other from
// the buffer's front; a frame's text is a view into that buffer. The decoder keeps no bytes itself, only how much of an
// oversize body is still to be skipped.
//
// Failure: a length of 0 or above the limit is an event, not an end: the body is skipped as it comes, never buffered,
// and the next frame is read as usual. A length too large to skip (kMaxSkippedFrameBytes; an HTTP request reads as
// one) ends the stream: nothing after it can be trusted.
//
// Pure; one decoder belongs to one connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/limits.h"

namespace walrus::protocol {

inline constexpr std::size_t kFrameHeaderBytes = 4;

class FrameDecoder {
 public:
  enum class Event : std::uint8_t {
    kNeedMore,       ///< nothing whole in the input; what is left of it must be presented again
    kFrame,          ///< `text` is a frame's text
    kInvalidLength,  ///< reply "ERR invalid frame length" and continue
    kMustClose,      ///< reply "ERR invalid frame length", then close; all further input is ignored
  };
  struct Step {
    Event event = Event::kNeedMore;
    std::string_view text;
  };

  /// Frames of up to `max_frame_bytes` of text are accepted.
  explicit FrameDecoder(std::size_t max_frame_bytes = limits::kMaxFrameBytes);

  /// Applies from the next frame on.
  void set_max_frame_bytes(std::size_t max_frame_bytes) { max_frame_bytes_ = max_frame_bytes; }
  std::size_t max_frame_bytes() const { return max_frame_bytes_; }

  /// Consumes the next event from the front of `input`.
  Step next(std::string_view& input);

  /// How many more bytes the next event needs; at least 1. `rest` is the input that next() left with kNeedMore.
  std::size_t missing(std::string_view rest) const;

  /// True while an oversize body is being skipped.
  bool skipping() const { return skip_ > 0; }

 private:
  std::size_t max_frame_bytes_;
  std::size_t skip_ = 0;  // bytes of an oversize body that have not come yet
  bool closed_ = false;
};

/// Appends a frame whose text is `head` followed by `tail`.
void append_frame(std::string& to, std::string_view head, std::string_view tail = {});

}  // namespace walrus::protocol
