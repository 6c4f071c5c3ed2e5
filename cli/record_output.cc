#include "cli/record_output.h"

#include <sys/epoll.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <ctime>
#include <iterator>
#include <optional>
#include <poll.h>
#include <unistd.h>
#include <utility>

#include "cli/console.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kFlushBytes = 256 * 1024;
constexpr auto kTimeoutAfterStop = std::chrono::milliseconds(1'000);
/// A batch grows until the reader needs this long for it. Each batch costs a request or two.
constexpr auto kBatchTime = std::chrono::milliseconds(200);
constexpr auto kLongestSleep = std::chrono::milliseconds(20);

/// A descriptor that becomes readable when stdout's reader exits. It ignores input from a terminal or a socket.
int watch_for_hangup() {
  const int watch = ::epoll_create1(EPOLL_CLOEXEC);
  epoll_event end_alone{.events = 0, .data = {}};
  if (watch >= 0 && ::epoll_ctl(watch, EPOLL_CTL_ADD, STDOUT_FILENO, &end_alone) == 0) return watch;
  if (watch >= 0) ::close(watch);  // a file has no reader
  return -1;
}

}  // namespace

RecordOutput::RecordOutput(const StopSignal& stop) : stop_(stop), hangup_(watch_for_hangup()) {}

RecordOutput::~RecordOutput() {
  if (hangup_ >= 0) ::close(hangup_);
}

void RecordOutput::add(std::string_view record, std::uint64_t offset, std::uint32_t partition) {
  added_end_ += record.size() + 1;
  entries_.push_back({.end = added_end_, .offset = offset, .bytes = record.size(), .partition = partition});
  if (batch_records_++ == 0) batch_began_ = Clock::now();
  if (error_ != 0) return;
  buffer_.append(record).append(1, '\n');
  if (buffer_.size() >= kFlushBytes) flush();
}

bool RecordOutput::reader_goes_on() const {
  pollfd output{STDOUT_FILENO, POLLOUT, 0};
  return ::poll(&output, 1, kTimeoutAfterStop.count()) != 0;
}

std::size_t RecordOutput::at_once(std::size_t unsent) const {
  const std::uint64_t at = added_end_ - unsent;
  const auto next = std::ranges::upper_bound(entries_, at + PIPE_BUF, {}, &Entry::end);
  const std::uint64_t end = next == entries_.begin() ? 0 : std::prev(next)->end;
  return end > at ? static_cast<std::size_t>(end - at) : std::min<std::size_t>(unsent, PIPE_BUF);
}

void RecordOutput::flush() {
  std::size_t done = 0;
  int error = error_;
  while (done < buffer_.size() && error == 0) {
    const bool stopping = stop_.requested();
    if (stopping && !reader_goes_on()) {
      error = ETIMEDOUT;
      break;
    }
    const std::size_t remaining = buffer_.size() - done;
    const ssize_t taken = ::write(STDOUT_FILENO, buffer_.data() + done, stopping ? at_once(remaining) : remaining);
    if (taken >= 0) {
      done += static_cast<std::size_t>(taken);
    } else if (!should_retry_stdout()) {
      error = errno == ECONNRESET ? EPIPE : errno;
    }
  }
  buffer_.clear();
  error_ = error;
  if (done == 0) return;
  sent_end_ += done;
  ahead_ = last_backlog_ = UINT64_MAX;
  count_taken();
}

bool RecordOutput::count_taken() {
  const std::optional<std::uint64_t> backlog = backlog_.bytes(error_ != 0 && error_ != ETIMEDOUT);
  if (!backlog) return false;
  // Other writers may keep the backlog from ever being empty, but each decrease is at the front.
  const std::uint64_t decrease = last_backlog_ - std::min(last_backlog_, *backlog);
  last_backlog_ = *backlog;
  ahead_ -= std::min(ahead_, decrease);
  taken_end_ = std::max(taken_end_, sent_end_ - std::min(sent_end_, ahead_));
  for (; !entries_.empty() && entries_.front().end <= taken_end_; entries_.pop_front()) {
    ++taken_;
    taken_bytes_ += entries_.front().bytes;
  }
  return decrease > 0;
}

/// Ends early when the reader exits.
void RecordOutput::sleep_for(Clock::duration time) const {
  const timespec timeout{.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(time).count()};
  pollfd output{STDOUT_FILENO, 0, 0};
  ::ppoll(&output, 1, &timeout, nullptr);
}

bool RecordOutput::await_reader() {
  flush();
  const Clock::time_point began = Clock::now();
  // No event says that a pipe or socket has become empty. Sleeping a part of the time so far adds little to it.
  for (Clock::time_point progressed = began; !entries_.empty() && !closed();) {
    sleep_for(std::min<Clock::duration>((Clock::now() - began) / 8, kLongestSleep));
    if (count_taken() || !stop_.requested()) progressed = Clock::now();
    if (Clock::now() - progressed > kTimeoutAfterStop) error_ = ETIMEDOUT;
  }
  if (const std::uint64_t records = std::exchange(batch_records_, 0); records > 0) {
    const Clock::duration time = Clock::now() - batch_began_;
    batch_size_ = time < kBatchTime ? std::max(batch_size_, 2 * records)
                                    : std::max<std::uint64_t>(1, records * kBatchTime / time);
  }
  return entries_.empty();
}

bool RecordOutput::closed() {
  if (error_ == 0 && !stdout_has_reader()) {
    count_taken();
    error_ = EPIPE;
  }
  return error_ != 0;
}

std::vector<OffsetRange> RecordOutput::unread_ranges() const {
  std::vector<OffsetRange> ranges;
  for (const Entry& entry : entries_) {
    const bool goes_on =
        !ranges.empty() && ranges.back().end == entry.offset && ranges.back().partition == entry.partition;
    if (!goes_on) ranges.push_back({.first = entry.offset, .end = entry.offset, .partition = entry.partition});
    ++ranges.back().end;
  }
  return ranges;
}

}  // namespace walrus::cli
