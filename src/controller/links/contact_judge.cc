#include "controller/links/contact_judge.h"

#include <algorithm>
#include <cstddef>

namespace walrus::controller {
namespace {

using metadata::Contact;

/// The answers of other nodes are older than what this node knows of itself.
constexpr auto kDetachDelay = 2 * kProbeInterval;
/// Nodes that come back after a stall need some time to elect a leader, or to reach this node.
constexpr auto kDetachDelayAfterWait = std::chrono::milliseconds(1'500);

std::vector<NodeId> unreachable_nodes(const ContactJudge::Facts& facts, NodeId self) {
  std::vector<NodeId> unreachable;
  if (!metadata::has_bad_links(facts.view, self)) return unreachable;
  for (const auto& [id, link] : facts.links) {
    if (link.is_broken()) unreachable.push_back(id);
  }
  return unreachable;
}

}  // namespace

Contact ContactJudge::verdict(const Facts& facts, io::Duration alone_for, io::TimePoint now) const {
  // The links to nodes that have died with the leader are not broken yet, and their last answers name it.
  const bool is_early = alone_for < limits::kPeerSilenceLimit;
  Contact contact{.side = {self_}};
  std::size_t voters = 0;
  std::size_t elsewhere = 0;  // voters
  std::size_t running_elsewhere = 0;
  for (const auto& [id, node] : facts.view.nodes()) {
    voters += node.voter ? 1 : 0;
    if (id == self_) continue;
    const auto found = facts.links.find(id);
    const Link* const link = found != facts.links.end() ? &found->second : nullptr;
    if (link != nullptr && (is_early ? link->is_fresh(now) : !link->is_broken())) {
      // A node that has a leader can fence this side's partitions, through the replicas that it reaches.
      if (link->last_answer().has_leader || link->last_answer().peer_has_leader) {
        return {.state = Contact::State::kDetached, .side = {self_}};
      }
      contact.side.push_back(id);
    } else if (node.voter) {
      ++elsewhere;
      if (link == nullptr || !link->diagnosis().process_has_stopped) ++running_elsewhere;
    }
  }
  if (2 * elsewhere <= voters) return {.state = Contact::State::kWaiting};
  const bool in_doubt = 2 * running_elsewhere <= voters && alone_for < kMaxDoubt;
  contact.state = in_doubt ? Contact::State::kInDoubt : Contact::State::kDetached;
  return contact;
}

Contact ContactJudge::judge(const Facts& facts, io::TimePoint now) {
  if (facts.has_leader || facts.view.version() == 0) {  // a node that is starting serves nothing in any case
    if (outage_ && now - outage_->began >= limits::kSuspectAfter) {
      last_outage_ = *outage_;
      last_outage_.ended = now;
    }
    outage_.reset();
    detach_at_.reset();
    return {.unreachable = unreachable_nodes(facts, self_), .last_outage = last_outage_};
  }
  if (!outage_) outage_ = {.began = now, .version = facts.view.version()};
  const io::Duration alone_for = now - outage_->began;
  Contact contact = verdict(facts, alone_for, now);
  if (!contact.is_detached()) {
    detach_at_.reset();
  } else if (!detach_at_) {
    const io::Duration delay = alone_for > limits::kPeerSilenceLimit ? kDetachDelayAfterWait : kDetachDelay;
    detach_at_ = std::max(now + delay, outage_->began + limits::kSuspectAfter);
  }
  if (alone_for < limits::kSuspectAfter) return {.last_outage = last_outage_};
  if (detach_at_ && now < *detach_at_) contact.state = Contact::State::kInDoubt;
  if (detach_at_ && now >= *detach_at_) contact.detached_at = *detach_at_;
  contact.last_outage = last_outage_;
  return contact;
}

}  // namespace walrus::controller
