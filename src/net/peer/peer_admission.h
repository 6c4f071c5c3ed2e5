// Which other nodes this one talks to, and the proofs of a secret by which it knows them (docs/internals/adr/0090).
// The rules are shared by all loops, and replaced when the metadata or the join token changes. Any thread.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "peer.pb.h"

namespace walrus::net {

struct AdmissionRules {
  /// The cluster's secret and the join token, as far as this node has them. A proof of any of them counts.
  std::vector<std::string> secrets = {};
  /// Another node must prove a secret, or have a certificate of the nodes' CA.
  bool requires_proof = false;
  /// The disk of each member.
  std::map<NodeId, Uuid> members = {};
  /// The cluster has no secret yet, since members may run a version that cannot prove one.
  bool members_need_no_proof = false;

  bool is_member(NodeId node, const Uuid& disk_id) const {
    const auto member = members.find(node);
    return member != members.end() && member->second == disk_id;
  }
  bool admits_without_proof(NodeId node, const Uuid& disk_id) const {
    return !requires_proof || (members_need_no_proof && is_member(node, disk_id));
  }
};

class PeerAdmission {
 public:
  std::shared_ptr<const AdmissionRules> rules() const {
    const std::lock_guard lock(mutex_);
    return rules_;
  }
  /// As rules()->requires_proof, but cheap enough for each message.
  bool requires_proof() const { return requires_proof_.load(std::memory_order_acquire); }
  void replace(AdmissionRules rules) {
    const std::lock_guard lock(mutex_);
    rules_ = std::make_shared<const AdmissionRules>(std::move(rules));
    requires_proof_.store(rules_->requires_proof, std::memory_order_release);
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const AdmissionRules> rules_ = std::make_shared<const AdmissionRules>();
  std::atomic<bool> requires_proof_ = false;
};

/// What both proofs of a connection cover. Each side has put a nonce into it, so no proof serves twice.
struct ProofTranscript {
  std::string hello = {};  ///< as it was sent
  std::string challenge = {};

  peer::Proof caller_proof(const AdmissionRules& rules) const;
  /// The called node's proof, if the caller has proved one of its secrets.
  std::optional<std::string> answer(const AdmissionRules& rules, const peer::Proof& proof) const;
  bool is_answered(const AdmissionRules& rules, std::string_view proof) const;
};

std::string new_nonce();

}  // namespace walrus::net
