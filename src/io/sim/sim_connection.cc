#include "io/sim/sim_connection.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "io/sim/sim_network.h"

namespace walrus::io {

SimConnection::SimConnection(SimNetwork& network, std::uint64_t number, Side caller, Side called)
    : network_(network), number_(number), sides_{std::move(caller), std::move(called)} {}

bool SimConnection::joins(NodeId a, NodeId b) const {
  return (sides_[kCaller].node == a && sides_[kCalled].node == b) ||
         (sides_[kCaller].node == b && sides_[kCalled].node == a);
}

bool SimConnection::send(SideName from, SimFrame frame) {
  Pipe& pipe = pipes_[from];
  const std::size_t size = frame.size();
  if (broken_ || !open_[from]) return false;
  if (pipe.bytes > 0 && pipe.bytes + size > limits::kMaxPeerQueuedBytes) return false;
  const NodeId sender = sides_[from].node;
  const NodeId receiver = sides_[other(from)].node;
  if (network_.observer_) network_.observer_({.connection = number_, .from = sender, .to = receiver, .frame = frame});
  if (network_.loses(sender, receiver)) {
    break_off("a message was lost");
    return true;
  }
  if (pipe.stall.armed()) return true;
  if (size > network_.link(sender, receiver).max_bytes || network_.is_blocked(caller(), sides_[kCalled].node)) {
    pipe.stall = network_.world_.environment().after(limits::kPeerSilenceLimit, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->break_off("nothing heard for too long");
    });
    return true;
  }
  pipe.bytes += size;
  if (network_.bandwidth_of(sender) == 0 && pipe.unsent.empty()) {
    propagate(from, std::move(frame));
    return true;
  }
  const bool overtakes = frame.is_urgent() && !pipe.unsent.empty();
  const auto place =
      overtakes ? std::find_if_not(pipe.unsent.begin() + 1, pipe.unsent.end(), std::mem_fn(&SimFrame::is_urgent))
                : pipe.unsent.end();
  pipe.unsent.insert(place, std::move(frame));
  if (pipe.unsent.size() == 1) transmit(from, 0);
  return true;
}

/// Sends the next burst of the first unsent frame, at this connection's share of its node's bandwidth.
void SimConnection::transmit(SideName from, std::size_t sent_bytes) {
  constexpr std::size_t kBurstBytes = 16 * limits::kKiB;
  Pipe& pipe = pipes_[from];
  std::shared_ptr<int>& senders = network_.senders_[sides_[from].node];
  if (!senders) senders = std::make_shared<int>();
  const std::size_t bytes = std::min(kBurstBytes, pipe.unsent.front().size() - sent_bytes);
  const std::uint64_t rate = network_.bandwidth_of(sides_[from].node);
  const Duration time = rate == 0 ? Duration(0) : Duration(bytes * std::nano::den / rate) * senders.use_count();
  auto on_sent = [weak = weak_from_this(), from, sent = sent_bytes + bytes, share = senders]() mutable {
    share.reset();
    const auto self = weak.lock();
    if (!self) return;
    std::deque<SimFrame>& unsent = self->pipes_[from].unsent;
    if (sent < unsent.front().size()) return self->transmit(from, sent);
    self->propagate(from, std::move(unsent.front()));
    unsent.pop_front();
    if (!unsent.empty()) self->transmit(from, 0);
  };
  pipe.transmission = network_.world_.environment().after(time, std::move(on_sent));
}

void SimConnection::propagate(SideName from, SimFrame frame) {
  Pipe& pipe = pipes_[from];
  sides_[from].bytes->sent += frame.size();
  const Duration delay = network_.delay(sides_[from].node, sides_[other(from)].node);
  pipe.last_arrival = std::max(pipe.last_arrival, network_.world_.environment().now() + delay);
  pipe.frames.push_back({pipe.last_arrival, std::move(frame)});
  if (pipe.frames.size() == 1) arm(from);
}

void SimConnection::arm(SideName from) {
  Loop& environment = network_.world_.environment();
  Pipe& pipe = pipes_[from];
  pipe.arrival = environment.after(pipe.frames.front().arrives - environment.now(), [weak = weak_from_this(), from] {
    if (const auto self = weak.lock()) self->arrive(from);
  });
}

void SimConnection::arrive(SideName from) {
  const SideName to = other(from);
  if (network_.is_cut(sides_[from].node, sides_[to].node)) return;  // until resume()
  Pipe& pipe = pipes_[from];
  SimFrame frame = std::move(pipe.frames.front().frame);
  pipe.frames.pop_front();
  pipe.bytes -= frame.size();
  sides_[to].bytes->received += frame.size();
  if (!pipe.frames.empty()) arm(from);
  ++network_.delivered_;
  network_.maybe_replay(sides_[from], sides_[to], frame);
  sides_[to].loop->post([self = shared_from_this(), to, frame = std::move(frame)]() mutable {
    if (self->open_[to]) self->sides_[to].on_frame(self, std::move(frame));
  });
}

void SimConnection::resume(NodeId from, NodeId to) {
  for (const SideName side : {kCaller, kCalled}) {
    if (sides_[side].node != from || sides_[other(side)].node != to) continue;
    if (!pipes_[side].frames.empty()) arm(side);
    if (!open_[side]) return break_off("closed by the other side");
  }
}

void SimConnection::close(SideName side) {
  if (!std::exchange(open_[side], false)) return;
  if (!network_.is_cut(sides_[side].node, sides_[other(side)].node)) break_off("closed by the other side");
}

void SimConnection::break_off(const std::string& why) {
  if (std::exchange(broken_, true)) return;
  for (const SideName side : {kCaller, kCalled}) {
    const Duration late = network_.lateness();
    if (late == Duration(0)) {
      end(side, why);
      continue;
    }
    late_[side] = network_.world_.environment().after(late, [weak = weak_from_this(), side, why] {
      if (const auto self = weak.lock()) self->end(side, why);
    });
  }
}

void SimConnection::end(SideName side, const std::string& why) {
  pipes_[other(side)] = {};
  sides_[side].loop->post([self = shared_from_this(), side, why] {
    if (std::exchange(self->open_[side], false)) self->sides_[side].on_broken(self, why);
  });
}

}  // namespace walrus::io
