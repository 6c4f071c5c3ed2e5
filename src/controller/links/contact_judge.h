// Decides the metadata::Contact of this node from its links (docs/internals/adr/0077). Pure: time is an argument.
#pragma once

#include <chrono>
#include <optional>

#include "controller/links/link.h"
#include "metadata/contact.h"

namespace walrus::controller {

class ContactJudge {
 public:
  /// How long nodes that seem to have stopped are believed to have: the default timeout of Kafka's requests.
  static constexpr auto kMaxDoubt = std::chrono::seconds(30);

  struct Facts {
    const metadata::View& view;
    const Links& links;
    bool has_leader = false;  ///< this node leads Raft, or reaches the node that does
  };

  explicit ContactJudge(NodeId self) : self_(self) {}

  /// To be called at least as often as probes are sent.
  metadata::Contact judge(const Facts& facts, io::TimePoint now);

 private:
  /// What the links say at this moment, for a node without a leader.
  metadata::Contact verdict(const Facts& facts, io::Duration alone_for, io::TimePoint now) const;

  const NodeId self_;
  std::optional<metadata::Contact::Outage> outage_;  // while there is no leader
  std::optional<io::TimePoint> detach_at_;           // if the verdict stays
  metadata::Contact::Outage last_outage_;
};

}  // namespace walrus::controller
