#include "net/peer/peer_connection.h"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <cstring>
#include <functional>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/assert.h"
#include "peer.pb.h"

namespace walrus::net {

namespace asio = boost::asio;
using boost::system::error_code;
using protocol::PeerFrameKind;

namespace {

constexpr int kPeerReadsPerTurn = 8;
/// Urgent frames cannot overtake what the kernel has, so it gets no more than this beyond what it may send.
constexpr int kMaxUnsentSocketBytes = 128 * limits::kKiB;
/// Fewer bytes may be on their way on any link.
constexpr std::uint64_t kMinBacklogBytes = 4 * limits::kKiB;

constinit thread_local io::LinkBytes peer_bytes_of_thread;
}  // namespace

PeerConnection::PeerConnection(io::AsioLoop& loop, std::shared_ptr<Socket> socket, PeerConnectionOptions options)
    : loop_(loop), socket_(std::move(socket)), options_(options), input_(limits::kPeerReadBytes) {}

void PeerConnection::start(Events events) {
  events_ = std::make_shared<const Events>(std::move(events));
  socket_->start();
  socket_->limit_unsent(kMaxUnsentSocketBytes);
  measured_at_ = loop_.now();
  arm_tick();
  await_readable();
}

void PeerConnection::close() {
  if (!std::exchange(open_, false)) return;
  socket_->close();
  tick_.cancel();
  events_.reset();
}

void PeerConnection::abort(std::string why) {
  asio::post(loop_.context(), [self = shared_from_this(), why = std::move(why)]() mutable {
    self->fail_with(ErrorCode::kUnavailable, std::move(why));
  });
}

void PeerConnection::fail_with(ErrorCode code, std::string why) {
  if (!open_) return;
  const auto keep_alive = shared_from_this();
  const auto events = events_;
  close();
  if (events) events->on_closed({code, std::move(why)});
}

bool PeerConnection::reached_end() {
  return !open_ || written_ >= end_ + static_cast<std::uint64_t>(socket_->unacknowledged());
}

std::vector<std::uint64_t> PeerConnection::unsent_calls() const {
  std::vector<std::uint64_t> ids;
  std::size_t perhaps_sent = front_sent_ + socket_->committed_bytes();
  for (const Outgoing& frame : queue_) {
    if (perhaps_sent == 0 && frame.call_id != 0) ids.push_back(frame.call_id);
    perhaps_sent -= std::min(perhaps_sent, frame.size());
  }
  return ids;
}

// Reading.

void PeerConnection::await_readable() {
  socket_->await_readable([self = shared_from_this()] {
    if (self->open_) self->on_readable();
  });
}

void PeerConnection::on_readable() {
  for (int reads = 0; reads < kPeerReadsPerTurn && open_; ++reads) {
    if (!receive()) break;
  }
  if (open_) await_readable();
}

bool PeerConnection::receive() {
  char* into = large_ ? large_.get() + large_filled_ : input_.data() + input_end_;
  const std::size_t capacity = large_ ? large_size_ - large_filled_ : input_.size() - input_end_;
  WALRUS_ASSERT(capacity > 0);
  error_code error;
  const std::size_t size = socket_->read({into, capacity}, error);
  peer_bytes_of_thread.received += size;
  if (Socket::would_block(error)) return false;
  if (error) {
    fail_with(ErrorCode::kUnavailable, socket_->why(error));
    return false;
  }
  // Not every byte counts: after a damaged length, pings would fill the frame for hours, and hide all replies.
  frame_progress_ += size;
  if (frame_progress_ >= limits::kPeerMinProgressBytes) note_progress();
  (large_ ? large_filled_ : input_end_) += size;
  if (const Status taken = take_frames(); !taken) {
    fail_with(taken.error().code, taken.error().detail);
    return false;
  }
  return size == capacity;
}

Status PeerConnection::take_frames() {
  if (large_) {
    if (large_filled_ < large_size_) return {};
    const auto whole = std::exchange(large_, nullptr);
    return take_frame({whole.get(), large_size_}, whole);
  }
  while (open_) {
    const std::string_view rest(input_.data() + input_begin_, input_end_ - input_begin_);
    WALRUS_ASSIGN(const std::size_t size, protocol::peer_frame_size(rest));
    if (size > input_.size()) {
      begin_large_frame(size);
      return {};
    }
    if (size == 0 || size > rest.size()) break;
    input_begin_ += size;
    WALRUS_TRY(take_frame(rest.substr(0, size), nullptr));
  }
  // The remaining bytes are less than a frame. They move to the front to make space for the rest of it.
  std::memmove(input_.data(), input_.data() + input_begin_, input_end_ - input_begin_);
  input_end_ -= std::exchange(input_begin_, 0);
  return {};
}

void PeerConnection::begin_large_frame(std::size_t size) {
  // Not zeroed: memory is used as the bytes come, whatever the length says.
  large_ = std::make_shared_for_overwrite<char[]>(size);
  large_size_ = size;
  large_filled_ = input_end_ - input_begin_;
  std::memcpy(large_.get(), input_.data() + input_begin_, large_filled_);
  input_begin_ = input_end_ = 0;
}

Status PeerConnection::take_frame(std::string_view whole, std::shared_ptr<const void> owner) {
  WALRUS_ASSIGN(const protocol::PeerFrame frame, protocol::decode_peer_frame(whole));
  note_progress();
  if (frame.type == peer::PING) return {};
  io::Message message{.type = frame.type, .header = std::string(frame.header)};
  if (owner) {
    message.body = SharedBytes(std::move(owner), frame.body);
  } else if (!frame.body.empty()) {
    message.body = SharedBytes::copy_of(frame.body);
  }
  const auto events = events_;
  events->on_frame(frame.kind, frame.call_id, std::move(message));
  return {};
}

// Writing.

Status PeerConnection::send(PeerFrameKind kind, std::uint64_t call_id, io::Message message) {
  if (!open_) return fail(ErrorCode::kUnavailable, "connection closed");
  WALRUS_ASSIGN(std::string head, protocol::encode_peer_frame({.type = message.type,
                                                               .kind = kind,
                                                               .call_id = call_id,
                                                               .header = message.header,
                                                               .body = message.body.view()}));
  const std::size_t size = head.size() + message.body.size();
  if (kind != PeerFrameKind::kReply && !has_capacity(size)) {
    return fail(ErrorCode::kOverloaded, "queue to the node is full");
  }
  Outgoing frame{std::move(head), std::move(message.body), kind == PeerFrameKind::kCall ? call_id : 0,
                 message.is_urgent};
  if (frame.is_urgent && socket_->awaiting_writable()) {
    insert_urgent(std::move(frame));
  } else {
    queue_.push_back(std::move(frame));
  }
  queued_bytes_ += size;
  schedule_write();
  return {};
}

/// Behind the frames that have begun to leave, and behind all other urgent ones.
void PeerConnection::insert_urgent(Outgoing frame) {
  auto place = queue_.begin();
  for (std::size_t begun = front_sent_ + socket_->committed_bytes(); begun > 0 && place != queue_.end(); ++place) {
    begun -= std::min(begun, place->size());
  }
  const auto last_urgent =
      std::find_if(queue_.rbegin(), std::make_reverse_iterator(place), std::mem_fn(&Outgoing::is_urgent));
  if (written_ < end_) end_ += frame.size();
  queue_.insert(last_urgent.base(), std::move(frame));
}

void PeerConnection::schedule_write() {
  if (write_scheduled_ || socket_->awaiting_writable()) return;
  write_scheduled_ = true;
  asio::post(loop_.context(), [self = shared_from_this()] {
    self->write_scheduled_ = false;
    if (self->open_) self->write();
  });
}

error_code PeerConnection::write_some() {
  gather_.clear();
  std::size_t skip = front_sent_;
  for (const Outgoing& frame : queue_) {
    if (gather_.size() + 2 > Socket::kMaxPieces) break;
    if (skip < frame.head.size()) gather_.push_back(std::string_view(frame.head).substr(skip));
    const std::size_t skip_body = skip > frame.head.size() ? skip - frame.head.size() : 0;
    if (!frame.body.empty()) gather_.push_back(frame.body.view().substr(skip_body));
    skip = 0;
  }
  error_code error;
  const std::size_t written = socket_->write(gather_, error);
  peer_bytes_of_thread.sent += written;
  if (!error) consume(written);
  return error;
}

void PeerConnection::write() {
  while (!queue_.empty()) {
    const error_code error = write_some();
    if (Socket::would_block(error)) {
      socket_->await_writable([self = shared_from_this()] {
        if (self->open_) self->write();
      });
      return;
    }
    if (error) {
      // Frames that the other side has sent before it closed are still there.
      while (open_ && receive()) {
      }
      fail_with(ErrorCode::kUnavailable, socket_->why(error));
      return;
    }
  }
}

void PeerConnection::consume(std::size_t written) {
  sent_since_tick_ = true;
  queued_bytes_ -= written;
  written_ += written;
  written += front_sent_;
  while (!queue_.empty() && written >= queue_.front().size()) {
    written -= queue_.front().size();
    queue_.pop_front();
  }
  front_sent_ = written;
}

// Liveness.

void PeerConnection::arm_tick() {
  tick_ = loop_.after(options_.ping_interval, [weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && self->open_) self->tick();
  });
}

void PeerConnection::note_progress() {
  silent_ticks_ = 0;
  frame_progress_ = 0;
}

std::uint64_t PeerConnection::measure_backlog() {
  const std::uint64_t in_socket =
      delivered_ == written_ ? 0 : std::min(static_cast<std::uint64_t>(socket_->unacknowledged()), written_);
  if (written_ - in_socket > delivered_) delivers_since_ = measured_at_;
  delivered_ = std::max(delivered_, written_ - in_socket);
  measured_at_ = loop_.now();
  return queued_bytes_ + in_socket;
}

bool PeerConnection::is_backlogged() {
  return measure_backlog() >= kMinBacklogBytes && measured_at_ - delivers_since_ < limits::kQuorumTimeout;
}

bool PeerConnection::has_queue() {
  // TCP delays the acknowledgement of a few bytes on an idle link, too.
  const bool waits = is_backlogged() && delivered_ + kMinBacklogBytes <= timed_end_ && !socket_->waits_for_reader();
  if (waits && measured_at_ - timed_since_ < io::kLinkQueueDelay + socket_->min_round_trip()) return has_queue_;
  timed_end_ = written_ + queued_bytes_;
  timed_since_ = measured_at_;
  return has_queue_ = waits;
}

bool PeerConnection::is_congested() {
  if (!open_) return false;
  if (socket_->loses_packets()) return true;
  measure_backlog();
  if (delivered_ < probed_end_) return measured_at_ - probed_at_ > io::kLinkQueueDelay + socket_->min_round_trip();
  if (delivered_ == written_ && queue_.empty()) std::ignore = send(PeerFrameKind::kOneWay, 0, {.type = peer::PING});
  probed_end_ = delivered_ + 1;
  probed_at_ = measured_at_;
  return false;
}

io::LinkBytes PeerConnection::bytes_of_thread() { return peer_bytes_of_thread; }

void PeerConnection::tick() {
  // Counted in our own ticks, not in time: after a pause of this process the bytes that have arrived are read first.
  if (++silent_ticks_ * options_.ping_interval > options_.silence_limit) {
    fail_with(ErrorCode::kUnavailable, frame_progress_ == 0 ? "nothing heard from the other side"
                                                            : "a message from the other side does not end");
    return;
  }
  measure_backlog();
  if (!std::exchange(sent_since_tick_, false) && queue_.empty()) {
    std::ignore = send(PeerFrameKind::kOneWay, 0, {.type = peer::PING});
  }
  arm_tick();
}

}  // namespace walrus::net
