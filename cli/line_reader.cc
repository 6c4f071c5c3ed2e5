#include "cli/line_reader.h"

#include <cerrno>
#include <unistd.h>

namespace walrus::cli {
namespace {

constexpr std::size_t kReadBytes = 256 * 1024;

}  // namespace

LineReader::LineReader(int descriptor, std::size_t max_line_bytes, bool binary)
    : descriptor_(descriptor), max_line_bytes_(max_line_bytes), binary_(binary), text_(binary) {}

std::optional<std::string_view> LineReader::next() {
  if (too_long_) return std::nullopt;
  const auto newline = buffer_.find('\n', scanned_);
  const bool whole = newline != std::string::npos;
  const std::size_t end = whole ? newline : buffer_.size();
  const bool last = !whole && at_end_ && end > taken_;
  const bool is_too_long = end - taken_ > max_line_bytes_;
  if (line_number_ == 0 && !binary_ && !whole && (last || is_too_long)) {
    has_cr_line_ends_ = buffer_.find('\r') < buffer_.size() - 1;
  }
  if (is_too_long) {
    too_long_ = true;
    ++line_number_;
    return std::nullopt;
  }
  scanned_ = end;
  if (!whole && !last) return std::nullopt;
  const std::string_view line = std::string_view(buffer_).substr(taken_, end - taken_);
  taken_ = scanned_ = whole ? end + 1 : end;
  ++line_number_;
  return line;
}

int LineReader::fill() {
  buffer_.erase(0, taken_);
  scanned_ -= taken_;
  taken_ = 0;
  const std::size_t before = buffer_.size();
  ssize_t got = 0;
  buffer_.resize_and_overwrite(before + kReadBytes, [&](char* data, std::size_t) {
    got = ::read(descriptor_, data + before, kReadBytes);
    return before + static_cast<std::size_t>(got > 0 ? got : 0);
  });
  if (got == 0) at_end_ = true;
  if (got >= 0 && !text_.passes()) {
    const std::string bytes = buffer_.substr(before);
    buffer_.resize(before);
    if (text_.feed(bytes, buffer_) && at_end_) text_.finish(buffer_);
  }
  return got < 0 && errno != EINTR && errno != EAGAIN ? errno : 0;
}

}  // namespace walrus::cli
