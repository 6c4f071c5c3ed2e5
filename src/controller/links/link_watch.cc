#include "controller/links/link_watch.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "io/message.h"
#include "peer.pb.h"

namespace walrus::controller {
namespace {

/// More than a jumbo frame.
constexpr std::size_t kLargeProbeBytes = 10 * limits::kKiB;
/// Answers that are late but keep coming show a slow link, which is not broken.
constexpr auto kProbeTimeout = std::chrono::seconds(3);

const SharedBytes& padding() {
  static const SharedBytes bytes{std::string(kLargeProbeBytes, '\0')};
  return bytes;
}

/// Older versions refuse the probe, which is an answer all the same.
bool is_answer(const Result<io::Message>& reply) { return reply || reply.error().code == ErrorCode::kUnsupported; }

}  // namespace

LinkWatch::LinkWatch(Parts parts)
    : parts_(std::move(parts)), process_(parts_.loop.random() | 1), contact_(parts_.self) {}

void LinkWatch::start(const metadata::Nodes& stored) {
  views_ = parts_.metadata.subscribe([this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
    if (&before->nodes() != &now->nodes()) follow_nodes(now->nodes());
    if (!parts_.metadata.in_contact()) update_contact();
  });
  follow_nodes(stored);
  ticked_at_ = parts_.loop.now();
  tick();
}

void LinkWatch::stop() {
  timer_.cancel();
  views_.reset();
  links_.clear();
}

void LinkWatch::follow_nodes(const metadata::Nodes& nodes) {
  const auto is_peer = [&](NodeId id) {
    const auto node = nodes.find(id);
    return id != parts_.self && node != nodes.end() &&
           (node->second.state != metadata::NodeState::kRemoved || node->second.member);
  };
  std::erase_if(links_, [&](const auto& link) { return !is_peer(link.first); });
  for (const auto& [id, node] : nodes) {
    if (!is_peer(id)) continue;
    Link& link = links_.try_emplace(id, parts_.loop.now()).first->second;
    if (node.degradation == metadata::Degradation::kStopping) link.expect_stop();
  }
}

void LinkWatch::tick() {
  timer_ = parts_.loop.after(kProbeInterval, [this] { tick(); });
  const io::TimePoint now = parts_.loop.now();
  const bool stood_still = now - std::exchange(ticked_at_, now) > 3 * kProbeInterval;
  const bool large_is_due = ticks_++ % (kLargeProbeInterval / kProbeInterval) == 0;
  for (auto& [peer, link] : links_) {
    if (stood_still) link.excuse_silence(now);
    judge(peer, link);
    probe(peer, large_is_due || !link.works());
  }
  update_contact();
}

void LinkWatch::judge(NodeId peer, Link& link) {
  const io::TimePoint now = parts_.loop.now();
  link.judge(now, parts_.transport.connected(peer));
  if (!link.is_fresh(now)) link.set_diagnosis(parts_.transport.diagnose(peer));
  if (link.state(now) != LinkState::kLosesLargePackets) return;
  const std::string line = fmt::format("large packets to node {} are lost, and small ones arrive: check the MTU", peer);
  if (warnings_.due(line, now)) log::warn("{}", line);
}

void LinkWatch::probe(NodeId peer, bool with_large) {
  for (const bool is_large : {false, true}) {
    if (is_large && !with_large) return;
    parts_.transport.call(
        peer, {.type = peer::ROUND_TRIP, .is_urgent = true, .body = is_large ? padding() : SharedBytes()},
        kProbeTimeout, guard_.wrap([this, peer, is_large, sent_at = ticked_at_](const Result<io::Message>& reply) {
          on_reply(peer, is_large, sent_at, reply);
        }));
  }
}

void LinkWatch::on_reply(NodeId peer, bool is_large, io::TimePoint sent_at, const Result<io::Message>& reply) {
  const auto found = links_.find(peer);
  if (found == links_.end()) return;
  Link& link = found->second;
  if (!is_answer(reply)) {
    if (is_large && !parts_.transport.connected(peer)) link.on_large_lost(sent_at, parts_.loop.now());
    return;
  }
  if (is_large) {
    link.on_large_answer(parts_.loop.now());
    if (!parts_.metadata.in_contact()) update_contact();
    return;
  }
  peer::RoundTripReply told;
  if (reply && !told.ParseFromString(reply->header)) told.Clear();
  link.on_small_answer({told.process(), told.has_leader(), told.peer_has_leader()}, sent_at, parts_.loop.now());
}

io::Message LinkWatch::answer(NodeId from, const io::Message& probe) {
  const auto found = links_.find(from);
  if (found != links_.end()) found->second.on_probe_of_peer(!probe.body.empty(), parts_.loop.now());
  peer::RoundTripReply reply;
  reply.set_process(process_);
  // The caller may detach itself on this word, so it must not be about a leader that has just died.
  const io::TimePoint now = parts_.loop.now();
  const auto to_leader = links_.find(parts_.find_leader().value_or(parts_.self));
  reply.set_has_leader(has_leader() && (to_leader == links_.end() || to_leader->second.is_fresh(now)));
  reply.set_peer_has_leader(std::ranges::any_of(links_, [&](const auto& link) {
    return link.first != from && link.second.is_fresh(now) && link.second.last_answer().has_leader;
  }));
  return io::urgent(io::make_message(peer::ROUND_TRIP, reply));
}

void LinkWatch::note_corrupt_frame(NodeId from) {
  const auto found = links_.find(from);
  if (found == links_.end()) return;
  found->second.on_corrupt_frame(parts_.loop.now());
  const std::string line = fmt::format("a frame from node {} is corrupt, and is dropped with its connection", from);
  if (warnings_.due(line, parts_.loop.now())) log::warn("{}", line);
}

bool LinkWatch::has_leader() const {
  const std::optional<NodeId> leader = parts_.find_leader();
  const auto link = leader ? links_.find(*leader) : links_.end();
  if (link == links_.end()) return leader.has_value();
  // Raft does not let a node without a vote forget a leader that it no longer hears.
  return !link->second.is_broken() && !link->second.peer_is_mute(parts_.loop.now());
}

void LinkWatch::update_contact() {
  const metadata::ViewPtr view = parts_.metadata.view();
  const metadata::Contact contact = contact_.judge({*view, links_, has_leader()}, parts_.loop.now());
  const metadata::Contact& before = parts_.metadata.contact();
  if (contact == before) return;
  if (contact.is_detached() && !before.is_detached()) {
    code_probe<"a node is detached">();
    log::warn("this node is detached: it does not reach a Raft leader, and sends its clients to other nodes");
  }
  if (!contact.is_detached() && before.is_detached()) log::info("this node no longer sends its clients away");
  parts_.set_contact(contact);
}

}  // namespace walrus::controller
