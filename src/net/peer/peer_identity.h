// The identity that a node states in its hello, and the checks of it (docs/internals/peer-protocol.md). Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "net/peer/peer_admission.h"
#include "peer.pb.h"

namespace walrus::net {

inline constexpr std::uint32_t kPeerFormatVersion = 1;
inline constexpr std::uint32_t kOldestPeerFormatVersion = 1;

struct PeerIdentity {
  Uuid cluster_id;  ///< nil while the node is not part of a cluster
  NodeId node_id;
  Uuid disk_id;
  Uuid boot_id;  ///< of this process; tells a restart from a copied directory
  std::string peer_address;
  std::uint32_t metadata_level = 1;  ///< the highest level that the node's program knows
  std::string test_copy = {};        ///< nodes talk only to those with the same name; empty in the original
};

/// A hello with well-formed fields.
struct PeerIntroduction {
  PeerIdentity identity;
  NodeId expected_node;  ///< the node that the caller wants to reach; 0 for a guest
  std::uint32_t channel = 0;
  bool is_proven = false;  ///< it has proved a secret, or has a certificate of the nodes' CA

  /// A node that is not part of a cluster yet: it may only ask to join.
  bool guest() const { return identity.cluster_id.is_nil(); }
};

/// Checks a node against the metadata: kIdentityRefused when the node was removed, its disk was replaced, or it does
/// not know the cluster's metadata level; kUnavailable when the metadata has another disk for it, for now.
/// Called on the loop of the object that has the check.
using IdentityCheck = std::function<Status(NodeId node, const Uuid& disk_id, std::uint32_t metadata_level)>;

peer::Hello make_hello(const PeerIdentity& self, NodeId expected_node, std::uint32_t channel);
Result<PeerIntroduction> read_hello(const peer::Hello& hello);

/// The called node's check of a hello. kIdentityRefused: the caller's own identity is at fault. kConflict: the caller
/// has reached another node than it wanted. kUnavailable: try again later.
Status check_introduction(const PeerIdentity& self, const PeerIntroduction& introduction);

/// For a caller that has to prove a secret and has not: kIdentityRefused if it is a guest, and otherwise kNotAllowed,
/// since the called node may be the one that lacks the secret.
Status check_proof(const AdmissionRules& rules, const PeerIntroduction& introduction);
/// The same check of the called node.
Status check_proof_of_reply(const AdmissionRules& rules, const peer::HelloReply& reply, bool is_proven);

peer::HelloReply make_hello_reply(const PeerIdentity& self, const Status& verdict);

/// The caller's check of the reply. An error in the reply is returned unchanged.
Status check_hello_reply(const PeerIdentity& self, NodeId expected_node, const peer::HelloReply& reply);

/// True when the reply comes from the original of this test copy, or from another copy. It then says nothing about us.
inline bool is_of_other_copy(const PeerIdentity& self, const peer::HelloReply& reply) {
  return reply.test_copy() != self.test_copy;
}

/// A nil id is that of a node which is part of no cluster yet.
inline bool are_different_clusters(const Uuid& one, const Uuid& other) {
  return !one.is_nil() && !other.is_nil() && one != other;
}

/// True when the reply comes from a member of another cluster than ours.
bool foreign_cluster(const PeerIdentity& self, const peer::HelloReply& reply);

/// True for the error of a call that a node has refused because it is part of no cluster yet.
bool says_it_waits_to_join(const Error& error);

/// 16 bytes, big-endian; empty for nil. The reverse gives nil for anything other than 16 bytes.
std::string uuid_field(const Uuid& id);
Uuid uuid_of_field(std::string_view bytes);

}  // namespace walrus::net
