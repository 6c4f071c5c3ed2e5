#include "net/client/client_session.h"

#include <boost/asio/error.hpp>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "net/client/session_group.h"

namespace walrus::net {
namespace {

/// Max reads of one session before other sessions have their turn.
constexpr int kClientReadsPerTurn = 4;
/// Max bytes written to one session before other sessions have their turn.
constexpr std::size_t kClientBytesPerTurn = 4 * limits::kMiB;
/// An input buffer larger than this is freed as soon as it is empty.
constexpr std::size_t kKeptInputBytes = 2 * limits::kClientReadBytes;
/// Enough for a protocol to tell from buffered_input() whether the client that it refuses speaks another one.
constexpr std::size_t kRefusedInputBytes = 8;

}  // namespace

ClientSession::ClientSession(SessionGroup& group, boost::asio::ip::tcp::socket socket, const TlsPort* tls)
    : group_(group),
      id_(group.next_connection_id()),
      socket_(std::move(socket)),
      opening_(group, *this, socket_, tls),
      large_frame_(group, *this),
      frame_turn_(group.frame_turns(), *this, socket_),
      response_reservation_(group, *this),
      throttle_(group.context(), group.options().bytes_per_second),
      accepted_(group.sweep_number()),
      last_read_(group.sweep_number()),
      last_write_(group.sweep_number()) {
  responses_.timer().use_clock_of(group.options().loop);
  if (group.options().admission != nullptr) admission_.emplace(*group.options().admission, *this);
}

void ClientSession::start() {
  socket_.start();
  if (group_.socket_share()) memory_.limit_socket_buffers();
  frame_turn_.on_limit_change();
  await_readable();
}

void ClientSession::refuse(const Error& error) {
  if (opening_.defers_refusal(error)) return start();
  const bool has_sent = used_;  // then the refusal was deferred, and the session has started
  end();
  if (has_sent) {
    std::array<char, kRefusedInputBytes> first{};
    Socket::Error ignored;
    input_.append({first.data(), socket_.read(first, ignored)});
  } else {
    start();
  }
  protocol_->refuse(error);
  input_.release();
}

void ClientSession::end() {
  if (!open()) return;
  phase_ = Phase::kEnding;
  linger_at_end_ = true;
  schedule_turn();
}

// Reading.

bool ClientSession::wants_input() const {
  return phase_ == Phase::kLingering || (open() && !blocked_ && !opening_.awaits_turn() && !throttle_.pausing());
}

void ClientSession::await_readable() {
  if (socket_.awaiting_readable()) return;
  socket_.await_readable([self = shared_from_this()] {
    if (!self->closed()) self->on_readable();
  });
}

void ClientSession::on_readable() {
  used_ = true;
  if (!opening_.detect_tls()) return end_turn();
  if (!opening_.defers_read(&ClientSession::read_requests)) read_requests();
}

void ClientSession::read_requests() {
  receive_for_one_turn();
  if (closed()) return;
  protocol_->begin_taken();
  end_turn();
}

void ClientSession::receive_for_one_turn() {
  for (int reads = 0; reads < kClientReadsPerTurn && wants_input(); ++reads) {
    if (!receive()) return;
  }
}

bool ClientSession::receive() {
  std::vector<char>& buffer = group_.read_buffer();
  const std::size_t max_size = memory_.read_size();
  Socket::Error error;
  const std::size_t size = socket_.read(std::span(buffer).first(max_size), error);
  if (Socket::would_block(error)) {
    // The last message of a handshake gets no response, and the client's first request may wait for its TCP ACK.
    if (!opening_.is_introduced() && socket_.secured()) socket_.acknowledge_now();
    return false;
  }
  if (error && error == boost::asio::error::eof && open()) {
    phase_ = Phase::kEnding;
    return false;
  }
  if (error || address_.empty()) {  // without its address, a client would get past the ACLs for its host
    opening_.log_read_error(error);
    close();
    return false;
  }
  if (!opening_.is_introduced()) opening_.introduce();
  received_bytes_ += size;
  last_read_ = group_.sweep_number();
  if (open()) take_fresh({buffer.data(), size});
  charge(size);
  if (size == max_size) return true;
  if (open() && !blocked_ && mid_frame()) socket_.acknowledge_now();
  return false;
}

void ClientSession::take_fresh(std::string_view fresh) {
  // Only the rest of a partial frame is copied to input_; the frames after it are parsed in place.
  while (!input_.empty() && !fresh.empty() && !blocked_ && open()) {
    const std::size_t size = std::min(protocol_->missing(buffered_input()), fresh.size());
    input_.append(fresh.substr(0, size));
    fresh.remove_prefix(size);
    take_buffered();
  }
  if (input_.empty() && open()) take_requests(fresh);
  if (open()) input_.append(fresh);
}

void ClientSession::take_buffered() {
  std::string_view input = buffered_input();
  const std::size_t before = input.size();
  take_requests(input);
  input_.drop(before - input.size());
  if (input_.allocated_bytes() <= kKeptInputBytes) return;
  if (input_.empty()) return input_.release();
  // The start of the next frame may wait long for its reservation, and must not keep the last frame's buffer.
  if (input.size() != before && large_frame_.awaited_bytes() == 0 && input.size() <= kKeptInputBytes) input_.shrink();
}

void ClientSession::take_requests(std::string_view& input) {
  responses_.timer().on_input();
  switch (protocol_->take(input)) {
    case ClientProtocol::Taken::kAll:
      return;
    case ClientProtocol::Taken::kBlocked:
      blocked_ = true;
      if (admission_ && admission_->is_waiting()) group_.frame_turns().watch();
      return;
    case ClientProtocol::Taken::kBroken:
      end();
      return;
  }
}

void ClientSession::charge(std::size_t bytes) {
  if (!closed() && throttle_.charge(bytes)) pause();
}

void ClientSession::pause() {
  throttle_.pause([self = shared_from_this()] {
    self->last_read_ = self->group_.sweep_number();
    if (self->blocked_) self->schedule_turn();
    self->end_turn();
  });
}

bool ClientSession::pause_for(io::Duration time) {
  throttle_.set_pause(time);
  if (time > io::Duration(0)) pause();
  return throttle_.pausing();
}

// Writing, and the end of a turn.

void ClientSession::schedule() {
  scheduled_ = true;
  group_.schedule(shared_from_this());
}

void ClientSession::note_completions(io::TimePoint now) {
  responses_.timer().end_run(now);
  const ResponseQueue::Written written = responses_.take_written();
  if (written.bytes != 0 && admission_) admission_->finish(written.bytes, now - written.begun);
}

void ClientSession::turn() {
  scheduled_ = false;
  if (closed()) return;
  used_ = true;
  write_output();
  if (response_reservation_.used()) {
    response_reservation_.release_if_done();  // other sessions have their turn before the next FETCH
  }
  resume_input();
}

void ClientSession::resume_input() {
  if (blocked_ && open() && !(admission_ && admission_->is_waiting()) && protocol_->may_resume()) {
    blocked_ = false;
    has_waited_long_ = last_read_ != group_.sweep_number();
    last_read_ = group_.sweep_number();
    large_frame_.restart_clock();
    large_frame_.release_if_done();  // before the next request, which may wait for minutes
    take_buffered();
    has_waited_long_ = false;
    protocol_->begin_taken();
  }
  end_turn();
}

void ClientSession::write_output() {
  if (output_.empty() || socket_.awaiting_writable()) return;
  std::size_t max_bytes = max_write_bytes_;
  if (output_.size() > max_bytes) max_bytes = std::max(max_bytes, socket_.receive_window().value_or(0) / 2);
  for (const std::size_t end = written_bytes() + kClientBytesPerTurn; !output_.empty();) {
    Socket::Error error;
    const bool yields = written_bytes() >= end;
    const std::size_t size = yields ? 0 : socket_.write(output_.pieces(), error, max_bytes);
    if (yields || Socket::would_block(error)) {
      restart_reply_clock();
      socket_.await_writable([self = shared_from_this()] {
        if (!self->closed()) self->turn();
      });
      return;
    }
    if (error) return close();
    output_.drop(size);
    charge(size);
  }
}

void ClientSession::end_turn() {
  if (closed()) return;
  large_frame_.release_if_done();
  response_reservation_.release_if_done();
  if (responses_.empty() && output_.empty()) {
    owes_outcomes_ = false;
    if (phase_ == Phase::kEnding) {
      if (!linger_at_end_) return close();
      linger();
    }
  }
  if (wants_input()) await_readable();
  memory_.end_turn(responses_, output_);
}

// Ending.

void ClientSession::drain() {
  if (phase_ == Phase::kLingering) close();
  if (open() && !opening_.detect_tls()) close();
  if (!open()) return;
  receive_for_one_turn();  // requests that came before the stop get a response
  if (closed()) return;
  protocol_->begin_taken();
  phase_ = Phase::kEnding;
  linger_at_end_ = buffered_bytes() > 0 || socket_.has_unread_bytes() || socket_.unacknowledged() > 0;
  end_turn();
}

void ClientSession::linger() {
  phase_ = Phase::kLingering;
  last_write_ = group_.sweep_number();
  input_.release();
  socket_.shut_down();
}

void ClientSession::close() {
  if (closed()) return;
  const auto keep_alive = shared_from_this();
  phase_ = Phase::kClosed;
  socket_.close();
  input_.release();
  output_.clear();
  responses_ = {};
  protocol_->on_closed();
  throttle_.cancel();
  large_frame_.release();
  frame_turn_.give_back();
  memory_.release();
  if (admission_) admission_->leave();
  response_reservation_.release();
  group_.remove(*this);
}

void ClientSession::close_if_done() {
  const int unacknowledged = socket_.unacknowledged();
  const bool has_sent = std::exchange(used_, false);
  const bool has_read = std::exchange(unacknowledged_, unacknowledged) != unacknowledged;
  const bool awaits_response = phase_ != Phase::kLingering && !socket_.awaiting_writable();
  checks_without_progress_ = has_read || awaits_response ? 0 : checks_without_progress_ + 1;
  if (only_waits() && protocol_->drops_waiting()) return close();
  const bool done = phase_ == Phase::kLingering && unacknowledged == 0 && !has_sent;
  if (!done && (owes_outcomes_ || checks_without_progress_ < kMaxStopChecks)) return;
  socket_.discard_input(group_.read_buffer());
  close();
}

void ClientSession::sweep() {
  recent_topics_.on_sweep();
  opening_.on_sweep();
  if (socket_.awaiting_writable() || response_reservation_.awaits_client()) {
    const int unacknowledged = socket_.unacknowledged();
    if (std::exchange(unacknowledged_, unacknowledged) != unacknowledged) restart_reply_clock();
  }
  memory_.on_sweep(!used_ && !blocked_);
  if (overdue() || abandoned()) return close();
  if (!std::exchange(used_, false) && responses_.empty()) {
    memory_.release_empty_buffers();
    protocol_->on_idle(group_.options().sweep_interval);
  }
}

bool ClientSession::overdue() const {
  const auto older = [this](std::uint64_t since, std::chrono::milliseconds limit) {
    return group_.sweep_number() - since > group_.sweeps_in(limit);
  };
  const SessionOptions& options = group_.options();
  if (phase_ == Phase::kLingering && older(last_write_, options.linger_timeout)) return true;
  if (opening_.is_overdue() || memory_.reads_too_slowly()) return true;
  const bool has_to_read = socket_.awaiting_writable() || response_reservation_.awaits_client();
  if (has_to_read && older(last_write_, reply_timeout())) return true;
  const bool half_frame = open() && !blocked_ && !throttle_.pausing() && mid_frame();
  return half_frame && (large_frame_.overdue(last_read_) || older(last_read_, options.partial_frame_timeout));
}

bool ClientSession::abandoned() const {
  return only_waits() && !socket_.awaiting_readable() && socket_.other_side_has_ended();
}

std::chrono::milliseconds ClientSession::reply_timeout() const {
  const SessionOptions& options = group_.options();
  return group_.response_budget().exhausted() ? options.exhausted_response_timeout : options.stalled_reply_timeout;
}

void ClientSession::restart_reply_clock() { last_write_ = group_.sweep_number(); }

UserRates* ClientSession::user_rates() const { return group_.options().user_rates; }

Counters& ClientSession::counters() const { return group_.counters(); }

bool ClientSession::has_unread_responses() const {
  return written_bytes() > limits::kFairClientBytes &&
         (socket_.awaiting_writable() || std::cmp_greater(socket_.unacknowledged(), limits::kFairClientBytes));
}

ConnectionInfo ClientSession::describe() const {
  const auto age = (group_.sweep_number() - accepted_) * group_.options().sweep_interval;
  ConnectionInfo info{.id = id_,
                      .address = client_address(),
                      .encrypted = socket_.secured(),
                      .age_seconds = age / std::chrono::seconds(1),
                      .received_bytes = received_bytes_,
                      .sent_bytes = written_bytes(),
                      .topics = recent_topics_.uses()};
  protocol_->describe(info);
  return info;
}

std::size_t ClientSession::buffer_bytes() const {
  return input_.allocated_bytes() + output_.allocated_bytes() + responses_.allocated_bytes();
}

}  // namespace walrus::net
