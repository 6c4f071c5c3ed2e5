#include "cli/text_decoder.h"

#include <array>
#include <cstddef>

#include "base/unicode.h"

namespace walrus::cli {
namespace {

using namespace std::string_view_literals;

struct Mark {
  std::string_view bytes;
  TextDecoder::Form form;
};
constexpr std::array kMarks = {Mark{"\xef\xbb\xbf"sv, TextDecoder::Form::kMarkedUtf8},
                               Mark{"\xff\xfe"sv, TextDecoder::Form::kUtf16Little},
                               Mark{"\xfe\xff"sv, TextDecoder::Form::kUtf16Big}};
constexpr std::string_view kUtf32Mark = "\xff\xfe\0\0"sv;

/// True for ASCII text in UTF-16 without a mark: every other byte is 0, and no others are.
bool looks_like_utf16(std::string_view bytes) {
  constexpr std::size_t kEnough = 8;
  if (bytes.size() < kEnough) return false;
  const std::size_t zeros = bytes.front() == 0 ? 0 : 1;
  for (std::size_t i = 0; i < kEnough; ++i) {
    const bool text = bytes[i] == '\t' || bytes[i] == '\r' || bytes[i] == '\n' || (bytes[i] >= ' ' && bytes[i] <= '~');
    if (i % 2 == zeros ? bytes[i] != 0 : !text) return false;
  }
  return true;
}

}  // namespace

bool TextDecoder::fail(std::string_view what) {
  error_ = what;
  return false;
}

bool TextDecoder::decide(bool at_end) {
  if (!at_end && waiting_.size() < kUtf32Mark.size() && kUtf32Mark.starts_with(waiting_)) return true;
  if (waiting_.starts_with(kUtf32Mark)) return fail("UTF-32 (iconv -f UTF-32 -t UTF-8 makes it readable)");
  for (const auto& [bytes, form] : kMarks) {
    if (waiting_.starts_with(bytes)) {
      form_ = form;
      waiting_.erase(0, bytes.size());
      return true;
    }
    if (!at_end && bytes.starts_with(waiting_)) return true;
  }
  if (looks_like_utf16(waiting_)) {
    return fail(std::string("UTF-16 without a byte-order mark, as it seems (iconv -f UTF-16") +
                (waiting_.front() == 0 ? "BE" : "LE") + " -t UTF-8 makes it readable)");
  }
  form_ = Form::kBytes;
  return true;
}

bool TextDecoder::decode(std::string& to) {
  const auto used = append_utf16(to, waiting_, form_ == Form::kUtf16Little ? std::endian::little : std::endian::big);
  if (!used) return fail("broken UTF-16");
  waiting_.erase(0, *used);
  return true;
}

bool TextDecoder::feed(std::string_view bytes, std::string& to) {
  if (!error_.empty()) return false;
  waiting_.append(bytes);
  if (form_ == Form::kUndecided && !waiting_.empty() && !decide(false)) return false;
  if (form_ == Form::kUndecided) return true;
  if (form_ == Form::kUtf16Little || form_ == Form::kUtf16Big) return decode(to);
  to.append(waiting_);
  waiting_.clear();
  return true;
}

bool TextDecoder::finish(std::string& to) {
  if (form_ == Form::kUndecided && !waiting_.empty() && !decide(true)) return false;
  if (!feed({}, to)) return false;
  return waiting_.empty() || fail("UTF-16 that ends within a character");
}

std::string_view TextDecoder::note() const {
  switch (form_) {
    case Form::kMarkedUtf8:
      return "the byte-order mark in front of the text was left out (--binary stores it)";
    case Form::kUtf16Little:
    case Form::kUtf16Big:
      return "the text was UTF-16 and is stored as UTF-8 (--binary stores the bytes as they are)";
    case Form::kUndecided:
    case Form::kBytes:
      break;
  }
  return {};
}

}  // namespace walrus::cli
