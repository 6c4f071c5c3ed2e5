#include "net/client/session_memory.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/limits.h"
#include "net/client/client_session.h"
#include "net/client/session_group.h"

namespace walrus::net {
namespace {

/// The session and its protocol, without their buffers.
constexpr std::size_t kSessionBytes = 3 * limits::kKiB;

}  // namespace

bool SessionMemory::is_tight() const {
  if (group_.is_tight()) return true;
  const io::Admission* const writes = group_.options().admission;
  return is_delayed() && writes->memory() >= writes->max_memory() / 2;
}

bool SessionMemory::is_within_limits(bool reads) const {
  const std::size_t buffered = session_.buffered_bytes();
  if (session_.responses().size() >= limits::kMaxPipelinedRequests || buffered >= limits::kMaxPipelinedBytes) {
    return false;
  }
  if (is_delayed() && is_tight()) return buffered < limits::kTightClientBytes;
  return buffered < limits::kFairClientBytes ||
         !(group_.exhausted() || (reads && group_.response_budget().exhausted()));
}

std::size_t SessionMemory::read_size() const {
  const std::size_t usual = session_.throttle().read_size(limits::kClientReadBytes);
  if (!is_tight()) return usual;
  const std::size_t awaited = session_.large_frame().awaited_bytes();
  return std::min(usual, std::max(awaited - std::min(awaited, input_.view().size()), limits::kTightClientBytes));
}

std::size_t SessionMemory::max_request_bytes() const { return group_.options().max_request_bytes; }

void SessionMemory::tidy_and_report() {
  if (group_.is_tight()) return release_empty_buffers();
  report();
}

void SessionMemory::report() {
  if (has_input_ || !input_.empty() || socket_.secured()) return report_all();
  const ResponseQueue& responses = session_.responses();
  const std::size_t buffered = session_.buffered_bytes();
  const std::size_t unsent = session_.output().buffered_bytes() + responses.kept_bytes();
  if (unsent != charged_.unsent || responses.write_memory() != charged_.writes) return report_all();
  needs_report_ = buffered > 0;
  group_.change_buffered(std::exchange(charged_.buffered, buffered), buffered);
}

void SessionMemory::report_all() {
  has_input_ = !input_.empty();
  needs_report_ = session_.buffered_bytes() > 0 || socket_.secured();
  const ResponseQueue& responses = session_.responses();
  const OutputQueue& output = session_.output();
  const std::size_t input = input_.allocated_bytes();
  const std::size_t large_frame = std::min(session_.large_frame().awaited_bytes(), input);
  charge({.buffered = session_.buffered_bytes(),
          .large_frame = large_frame,
          .buffers = input - large_frame + output.spare_bytes() + responses.allocated_bytes() + socket_.tls_bytes(),
          .writes = responses.write_memory(),
          .unsent = output.buffered_bytes() + responses.kept_bytes(),
          .socket = charged_.socket,
          .state = kSessionBytes + socket_.tls_state_bytes()});
}

void SessionMemory::charge(const SessionCharges& now) {
  const SessionCharges before = std::exchange(charged_, now);
  if (admission_) admission_->change_memory(before.writes, now.writes);
  group_.change_charges(before, now);
}

void SessionMemory::release_empty_buffers() {
  session_.responses().release();
  session_.output().release();
  if (input_.empty()) input_.release();
  report_all();
}

void SessionMemory::limit_socket_buffers() { socket_.limit_buffers(group_.socket_share()); }

void SessionMemory::on_sweep(bool is_idle) {
  const std::size_t written = socket_.written_bytes() - std::exchange(written_at_sweep_, socket_.written_bytes());
  const std::size_t rate = written * group_.sweeps_in(std::chrono::seconds(1));
  const bool is_slow = socket_.awaiting_writable() && rate < group_.response_budget().min_read_rate(charged_.unsent);
  slow_sweeps_ = is_slow ? slow_sweeps_ + 1 : 0;
  if (is_idle && charged_.socket == 0 && charged_.state > 0) return;
  report_all();
  SessionCharges now = charged_;
  now.socket = socket_.kernel_bytes();
  charge(now);
}

bool SessionMemory::reads_too_slowly() const {
  return slow_sweeps_ > group_.sweeps_in(group_.options().exhausted_response_timeout);
}

}  // namespace walrus::net
