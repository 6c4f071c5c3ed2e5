#include "controller/deletion/passed_time.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "base/checksummed_text.h"

namespace walrus::controller {
namespace {

using std::chrono::milliseconds;

constexpr std::string_view kFirstLine = "walrus passed time 1\n";
/// A mark may be too late by 1/kLateness of its age.
constexpr std::uint64_t kLateness = 16;

std::unexpected<Error> corrupt(const std::string& what) { return fail(ErrorCode::kCorrupt, "passed time: " + what); }

/// Removes a number and the character `next` from the front of `text`.
template <class Number>
std::optional<Number> consume_number(std::string_view& text, char next) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const auto length = static_cast<std::size_t>(end - text.data());
  if (error != std::errc{} || length == text.size() || text[length] != next) return std::nullopt;
  text.remove_prefix(length + 1);
  return number;
}

bool consume_word(std::string_view& text, std::string_view word) {
  if (!text.starts_with(word)) return false;
  text.remove_prefix(word.size());
  return true;
}

}  // namespace

void PassedTime::observe(metadata::Version version, io::TimePoint now, std::int64_t wall_ms) {
  if (version == 0) return;  // nothing is known yet
  if (!seen_) {
    // The metadata may have been restored from a backup: a version number that repeats then stands for a new command.
    while (!marks_.empty() && marks_.back().version > version) marks_.pop_back();
    if (marks_.empty()) {
      passed_ms_ = 0;
      began_ms_ = wall_ms;
    }
    seen_ = now;
  }
  rest_ += std::clamp<io::Duration>(now - *seen_, io::Duration(0), kLongestStep);
  seen_ = now;
  const auto passed = std::chrono::floor<milliseconds>(rest_);
  rest_ -= passed;
  passed_ms_ += static_cast<std::uint64_t>(passed.count());
  if (!marks_.empty() && marks_.back().version >= version) return;
  marks_.push_back({version, passed_ms_});
  if (marks_.size() > kMaxMarks) thin_out();
}

/// The first mark stays: the count begins there. The versions of a removed mark count from the next one on, which is
/// later.
void PassedTime::thin_out() {
  std::vector<Mark> left{marks_.front()};
  for (std::size_t i = 1; i + 1 < marks_.size(); ++i) {
    const std::uint64_t age = passed_ms_ - marks_[i].ms;
    if (marks_[i + 1].ms - left.back().ms > age / kLateness) left.push_back(marks_[i]);
  }
  left.push_back(marks_.back());
  marks_ = std::move(left);
}

metadata::Version PassedTime::last_older_than(milliseconds age) const {
  const auto younger = std::ranges::partition_point(
      marks_, [&](const Mark& mark) { return std::cmp_greater(passed_ms_ - mark.ms, age.count()); });
  return younger == marks_.begin() ? 0 : std::prev(younger)->version;
}

void PassedTime::adopt_earlier(const PassedTime& other) {
  const Mark first = marks_.front();
  const auto age_of = [&](const Mark& mark) { return other.passed_ms_ - mark.ms; };
  const auto end = std::ranges::find_if(other.marks_, [&](const Mark& mark) {
    return mark.version >= first.version || age_of(mark) <= passed_ms_ - first.ms;
  });
  if (end == other.marks_.begin()) return;
  // Extends this count back to the oldest mark of `other`.
  const std::uint64_t earlier_ms = age_of(other.marks_.front()) - (passed_ms_ - first.ms);
  passed_ms_ += earlier_ms;
  began_ms_ -= static_cast<std::int64_t>(earlier_ms);
  for (Mark& mark : marks_) mark.ms += earlier_ms;
  std::vector<Mark> adopted(other.marks_.begin(), end);
  for (Mark& mark : adopted) mark.ms = passed_ms_ - age_of(mark);
  marks_.insert(marks_.begin(), adopted.begin(), adopted.end());
  if (marks_.size() > kMaxMarks) thin_out();
}

std::uint64_t PassedTime::ms_since(metadata::Version index) const {
  const auto mark = std::ranges::lower_bound(marks_, index, {}, &Mark::version);
  return mark == marks_.end() ? 0 : passed_ms_ - mark->ms;
}

std::string PassedTime::text() const {
  std::string text(kFirstLine);
  text += fmt::format("began {}\npassed {}\n", began_ms_, passed_ms_);
  for (const Mark& mark : marks_) text += fmt::format("{} {}\n", mark.version, mark.ms);
  return with_checksum(text);
}

Result<PassedTime> PassedTime::parse(std::string_view text) {
  if (!text.starts_with("walrus passed time ")) return corrupt("the first line is missing");
  if (!text.starts_with(kFirstLine)) return fail(ErrorCode::kUnsupported, "passed time: written by a newer version");
  const auto checked = without_checksum(text);
  if (!checked) return corrupt("its checksum does not match");
  std::string_view rest = checked->substr(kFirstLine.size());
  const auto began = consume_word(rest, "began ") ? consume_number<std::int64_t>(rest, '\n') : std::nullopt;
  const auto passed = began && consume_word(rest, "passed ") ? consume_number<std::uint64_t>(rest, '\n') : std::nullopt;
  if (!passed) return corrupt("the line 'began' or 'passed' is missing");
  PassedTime time;
  time.began_ms_ = *began;
  time.passed_ms_ = *passed;
  while (!rest.empty()) {
    const auto version = consume_number<metadata::Version>(rest, ' ');
    const auto ms = version ? consume_number<std::uint64_t>(rest, '\n') : std::nullopt;
    const Mark last = time.marks_.empty() ? Mark{0, 0} : time.marks_.back();
    if (!ms || *version <= last.version || *ms < last.ms || *ms > *passed || time.marks_.size() >= kMaxMarks) {
      return corrupt(fmt::format("line {} does not follow the one before it", time.marks_.size() + 4));
    }
    time.marks_.push_back({*version, *ms});
  }
  return time;
}

}  // namespace walrus::controller
