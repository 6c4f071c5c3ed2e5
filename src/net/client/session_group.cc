#include "net/client/session_group.h"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace walrus::net {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

/// Interval between checks of the sessions that wait for the response budget, or have responses to read.
constexpr auto kBudgetCheckInterval = std::chrono::milliseconds(10);
/// After this number of checks without a finished response, the responses in progress count as stalled.
constexpr unsigned kChecksUntilStalled = 2;
/// Max sockets that one check examines to see whether their clients have read their responses.
constexpr std::size_t kSocketsPerCheck = 256;

/// Runs `task` after `delay`, unless the timer is cancelled before.
void run_after(asio::steady_timer& timer, asio::steady_timer::duration delay, auto task) {
  timer.expires_after(delay);
  timer.async_wait([task](error_code error) {
    if (!error) task();
  });
}

std::unique_ptr<io::SlowLane> make_handshake_lane(const SessionOptions& options) {
  if (options.loop == nullptr) return nullptr;
  return std::make_unique<io::SlowLane>(
      *options.loop, [writes = options.admission] { return writes != nullptr && writes->is_busy(); });
}

/// The bytes of `pieces` that another of them has, too: consumers of the same batch share its memory.
std::size_t repeated_bytes(std::vector<std::string_view> pieces) {
  std::ranges::sort(pieces, std::less(), [](std::string_view piece) { return piece.data(); });
  std::size_t repeated = 0;
  const char* covered = nullptr;
  for (const std::string_view piece : pieces) {
    const char* const end = piece.data() + piece.size();
    if (std::less()(piece.data(), covered)) {
      repeated += static_cast<std::size_t>(std::min(end, covered) - piece.data());
    }
    covered = std::max(covered, end, std::less());
  }
  return repeated;
}

}  // namespace

void SessionOptions::limit_to(const MemoryAmounts& memory) {
  max_request_bytes = walrus::max_request_bytes(memory);
  max_client_bytes = std::min(memory.writes + memory.responses, kLargestMemory.writes);
  max_large_frames_bytes = memory.large_frames;
  max_buffer_bytes = memory.connection_buffers;
  max_reply_bytes = std::min(memory.responses * 2 / 3, kMaxResponseBudgetBytes);
  max_stalled_reply_bytes = memory.responses;
  max_socket_bytes = memory.socket_buffers;
}

MemoryAmounts SessionGroup::memory() const {
  std::vector<std::string_view> pieces;
  if (used_.unsent > limits::kMaxBatchBytes) {
    for (const auto& session : sessions_) session->output().list_shared(pieces);
  }
  const std::size_t unsent = used_.unsent - std::min(used_.unsent, repeated_bytes(std::move(pieces)));
  return {.large_frames = used_.large_frame,
          .connection_buffers = used_.buffers,
          .responses = unsent + response_budget_.reserved(),
          .socket_buffers = used_.socket,
          .connections = used_.state};
}

SessionGroup::SessionGroup(asio::io_context& context, SessionOptions options, std::shared_ptr<ConnectionCount> count)
    : context_(context),
      options_(options),
      count_(std::move(count)),
      read_buffer_(limits::kClientReadBytes),
      large_frames_(options.max_large_frames_bytes),
      delayed_frames_(options.max_large_frames_bytes / 2),
      frame_turns_(FrameTurn::parts_for(options, sessions_)),
      socket_buffers_(options.max_socket_bytes),
      response_budget_(options.max_reply_bytes, options.max_stalled_reply_bytes, kMaxInProgressBytes,
                       options.fetch_reads),
      new_handshakes_(make_handshake_lane(options)),
      begun_handshakes_(make_handshake_lane(options)),
      sweep_timer_(context),
      budget_timer_(context),
      goodbye_timer_(context),
      stop_timer_(context),
      stop_check_timer_(context) {}

SessionGroup::~SessionGroup() {
  stopped_ = nullptr;
  while (!sessions_.empty()) sessions_.back()->close();
}

void SessionGroup::adopt(asio::ip::tcp::socket socket, const MakeProtocol& make_protocol, std::optional<Error> refusal,
                         const TlsPort* tls, PortToken token) {
  const auto session = std::make_shared<ClientSession>(*this, std::move(socket), tls);
  std::unique_ptr<ClientProtocol> protocol = make_protocol(*this, *session);
  if (const Status admitted = protocol->admit(); !admitted) refusal = admitted.error();
  session->set_protocol(std::move(protocol));
  session->registry_index = sessions_.size();
  session->port_token = std::move(token);
  sessions_.push_back(session);
  if (stopped_) {
    session->close();
  } else if (refusal) {
    session->refuse(*refusal);
  } else {
    session->start();
  }
  divide_socket_buffers();
  if (!sweeping_ && !sessions_.empty()) arm_sweep();
}

void SessionGroup::remove(ClientSession& session) {
  const std::size_t index = session.registry_index;
  WALRUS_ASSERT(index < sessions_.size() && sessions_[index].get() == &session);
  sessions_[index] = std::move(sessions_.back());
  sessions_[index]->registry_index = index;
  sessions_.pop_back();
  count_->open.fetch_sub(1, std::memory_order_relaxed);
  session.port_token = nullptr;
  finish_stop();
}

void SessionGroup::change_charges(const SessionCharges& before, const SessionCharges& now) {
  used_.buffered += now.buffered - before.buffered;
  used_.large_frame += now.large_frame - before.large_frame;
  used_.buffers += now.buffers - before.buffers;
  used_.unsent += now.unsent - before.unsent;
  used_.state += now.state - before.state;
  used_.socket += now.socket - before.socket;
  if (now.unsent == before.unsent) return;
  if (options_.fetch_reads != nullptr) options_.fetch_reads->set_budget_full(used_.unsent >= options_.max_reply_bytes);
  response_budget_.change_unsent(before.unsent, now.unsent);
}

std::optional<std::size_t> SessionGroup::socket_share() const {
  if (socket_buffers_.share() == SocketBuffers::kUnlimited) return std::nullopt;
  return socket_buffers_.share();
}

void SessionGroup::divide_socket_buffers() {
  if (!socket_buffers_.divide_among(sessions_.size())) return;
  for (const auto& session : sessions_) session->memory().limit_socket_buffers();
}

void SessionGroup::on_access_change() {
  for (const auto& session : std::vector(sessions_)) session->on_access_change();
}

std::vector<ConnectionInfo> SessionGroup::describe_sessions() const {
  std::vector<ConnectionInfo> all;
  all.reserve(sessions_.size());
  for (const auto& session : sessions_) all.push_back(session->describe());
  return all;
}

bool SessionGroup::close_session(std::uint64_t id) {
  const auto found = std::ranges::find(sessions_, id, &ClientSession::id);
  if (found == sessions_.end()) return false;
  (*found)->close();
  return true;
}

std::size_t SessionGroup::buffer_bytes() const {
  std::size_t bytes = 0;
  for (const auto& session : sessions_) bytes += session->buffer_bytes();
  return bytes;
}

// Turns.

void SessionGroup::schedule(std::shared_ptr<ClientSession> session) {
  scheduled_.push_back(std::move(session));
  if (scheduled_.size() == 1) asio::post(context_, [this] { run_scheduled(); });
}

void SessionGroup::run_scheduled() {
  running_.swap(scheduled_);
  const io::TimePoint now = options_.loop != nullptr ? options_.loop->now() : RequestTimer::kUntimed;
  for (const auto& session : running_) session->note_completions(now);
  for (const auto& session : running_) session->turn();
  running_.clear();
}

// Deadlines.

std::uint64_t SessionGroup::sweeps_in(std::chrono::milliseconds time) const {
  return static_cast<std::uint64_t>((time + options_.sweep_interval - std::chrono::milliseconds(1)) /
                                    options_.sweep_interval);
}

void SessionGroup::arm_sweep() {
  sweeping_ = true;
  run_after(sweep_timer_, options_.sweep_interval, [this] { sweep(); });
}

void SessionGroup::sweep() {
  ++sweep_number_;
  // From the back: a session that closes is replaced by the last one, which has had its turn.
  for (std::size_t i = sessions_.size(); i-- > 0;) {
    const auto session = sessions_[i];
    session->sweep();
  }
  divide_socket_buffers();
  sweeping_ = false;
  if (!sessions_.empty()) arm_sweep();
}

// The response budget.

void SessionGroup::wait_for_response_budget(std::size_t bytes, std::function<bool()> granted) {
  response_budget_.wait(bytes, std::move(granted));
  arm_budget_check();
}

void SessionGroup::wait_until_read(std::weak_ptr<ClientSession> session) {
  slow_readers_.push_back(std::move(session));
  arm_budget_check();
}

void SessionGroup::arm_budget_check() {
  if (std::exchange(budget_check_armed_, true)) return;
  run_after(budget_timer_, kBudgetCheckInterval, [this] { check_response_budget(); });
}

void SessionGroup::check_response_budget() {
  if (++budget_checks_ % kChecksUntilStalled == 0) response_budget_.check_progress();
  bool idle = response_budget_.idle();
  for (std::size_t left = std::min(slow_readers_.size(), kSocketsPerCheck); left > 0; --left) {
    const auto session = slow_readers_.front().lock();
    if (session && session->has_unread_responses() && !std::exchange(idle, false)) {
      slow_readers_.push_back(std::move(slow_readers_.front()));
    } else if (session) {
      session->response_reservation().on_client_caught_up();
    }
    slow_readers_.pop_front();
  }
  budget_check_armed_ = false;
  if (!slow_readers_.empty() || response_budget_.has_waiters()) arm_budget_check();
}

// Stopping.

void SessionGroup::stop(std::chrono::milliseconds timeout, std::move_only_function<void()> stopped) {
  WALRUS_ASSERT(!stopped_, "stop() is called once");
  stopped_ = std::move(stopped);
  run_after(stop_timer_, timeout, [this] {
    for (const auto& session : std::vector(sessions_)) session->close();
  });
  await_goodbyes();
  close_done_sessions();
  finish_stop();
}

void SessionGroup::await_goodbyes() {
  run_after(goodbye_timer_, limits::kGoodbyeTime, [this] {
    for (const auto& session : std::vector(sessions_)) session->drain();
  });
}

void SessionGroup::close_done_sessions() {
  run_after(stop_check_timer_, kStopCheckInterval, [this] {
    for (const auto& session : std::vector(sessions_)) session->close_if_done();
    if (!sessions_.empty()) close_done_sessions();
  });
}

void SessionGroup::finish_stop() {
  if (!stopped_ || !sessions_.empty()) return;
  stop_timer_.cancel();
  sweep_timer_.cancel();
  budget_timer_.cancel();
  goodbye_timer_.cancel();
  stop_check_timer_.cancel();
  asio::post(context_, [done = std::exchange(stopped_, [] {})]() mutable { done(); });
}

}  // namespace walrus::net
