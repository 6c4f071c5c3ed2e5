// Reads lines from a descriptor, as bytes. Only '\n' ends a line; the last line may lack it. Text with a byte-order
// mark is decoded, unless the input is binary (text_decoder.h). Memory is bounded by the longest line allowed plus
// one read. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/text_decoder.h"

namespace walrus::cli {

class LineReader {
 public:
  LineReader(int descriptor, std::size_t max_line_bytes, bool binary = false);

  /// The next line that was read already, without its newline; valid until the next call.
  std::optional<std::string_view> next();
  /// Number of the line that next() returned last, from 1; after too_long(), of the line that is too long.
  std::uint64_t line_number() const { return line_number_; }

  /// Reads once from the descriptor, and waits for input. Returns 0 or an errno.
  int fill();
  /// More lines can come only after fill().
  bool wants_input() const { return !at_end_ && !too_long_ && text().error().empty(); }
  /// The line after the last returned one is longer than allowed. No line follows.
  bool too_long() const { return too_long_; }
  /// True if the first line contains a CR before its end, and either runs to the end of the input or is too long. The
  /// input is then probably a file whose lines end in CR alone.
  bool has_cr_line_ends() const { return has_cr_line_ends_; }
  int descriptor() const { return descriptor_; }
  /// The decoder of the input. Once it has an error(), next() returns only the lines that were read before.
  const TextDecoder& text() const { return text_; }

 private:
  int descriptor_;
  std::size_t max_line_bytes_;
  bool binary_;
  TextDecoder text_;
  std::string buffer_;
  std::size_t taken_ = 0;    // bytes of buffer_ that were returned
  std::size_t scanned_ = 0;  // no newline before here; ≥ taken_
  std::uint64_t line_number_ = 0;
  bool at_end_ = false;
  bool too_long_ = false;
  bool has_cr_line_ends_ = false;
};

inline constexpr const char* kCrLineEnds = "the lines of stdin end with CR alone; convert them with tr '\\r' '\\n'";

}  // namespace walrus::cli
