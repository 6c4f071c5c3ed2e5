#include "net/peer/peer_identity.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/version.h"

namespace walrus::net {
namespace {

constexpr std::string_view kWaitsToJoin = "is not part of a cluster yet";
constexpr std::string_view kTokenAdvice =
    "`walrus-cli node token` prints the join token of a running cluster, for WALRUS_JOIN_TOKEN or --join-token-file. "
    "The first nodes of a new cluster need the same token, which you choose";

/// The id as a hello carries it, and back.
Uuid disguised(const Uuid& cluster_id, std::string_view test_copy) {
  return test_copy.empty() || cluster_id.is_nil() ? cluster_id : Uuid(~cluster_id.high(), ~cluster_id.low());
}

Status other_copy_error(std::string_view of_caller, std::string_view of_called) {
  const auto name = [](std::string_view test_copy) {
    return test_copy.empty() ? std::string("no --test-copy") : fmt::format("--test-copy {}", test_copy);
  };
  return fail(ErrorCode::kUnavailable,
              fmt::format("the node at this address has {}, and the caller has {}", name(of_called), name(of_caller)));
}

}  // namespace

std::string uuid_field(const Uuid& id) {
  if (id.is_nil()) return {};
  std::string bytes(16, '\0');
  store_big(bytes.data(), id.high());
  store_big(bytes.data() + 8, id.low());
  return bytes;
}

Uuid uuid_of_field(std::string_view bytes) {
  if (bytes.size() != 16) return {};
  return Uuid(load_big<std::uint64_t>(bytes.data()), load_big<std::uint64_t>(bytes.data() + 8));
}

peer::Hello make_hello(const PeerIdentity& self, NodeId expected_node, std::uint32_t channel) {
  peer::Hello hello;
  hello.set_format_version(kPeerFormatVersion);
  hello.set_cluster_id(uuid_field(disguised(self.cluster_id, self.test_copy)));
  hello.set_test_copy(self.test_copy);
  hello.set_node_id(self.node_id.value());
  hello.set_disk_id(uuid_field(self.disk_id));
  hello.set_boot_id(uuid_field(self.boot_id));
  hello.set_expected_node(expected_node.value());
  hello.set_channel(channel);
  hello.set_software("walrusd " + software_version());
  hello.set_peer_address(self.peer_address);
  hello.set_metadata_level(self.metadata_level);
  return hello;
}

Result<PeerIntroduction> read_hello(const peer::Hello& hello) {
  if (hello.format_version() < kOldestPeerFormatVersion) {
    return fail(ErrorCode::kUnsupported,
                fmt::format("format version {} of {}: version {} is the oldest that this node speaks",
                            hello.format_version(), hello.software(), kOldestPeerFormatVersion));
  }
  PeerIntroduction introduction{
      .identity = {.cluster_id = disguised(uuid_of_field(hello.cluster_id()), hello.test_copy()),
                   .node_id = NodeId(hello.node_id()),
                   .disk_id = uuid_of_field(hello.disk_id()),
                   .boot_id = uuid_of_field(hello.boot_id()),
                   .peer_address = hello.peer_address(),
                   .metadata_level = std::max(1U, hello.metadata_level()),
                   .test_copy = hello.test_copy()},
      .expected_node = NodeId(hello.expected_node()),
      .channel = hello.channel()};
  if (introduction.identity.node_id == NodeId() || introduction.identity.disk_id.is_nil() ||
      introduction.identity.boot_id.is_nil()) {
    return fail(ErrorCode::kInvalidArgument, "hello without a node id, a disk id or a boot id");
  }
  return introduction;
}

Status check_introduction(const PeerIdentity& self, const PeerIntroduction& introduction) {
  const PeerIdentity& caller = introduction.identity;
  if (caller.test_copy != self.test_copy) return other_copy_error(caller.test_copy, self.test_copy);
  if (caller.boot_id == self.boot_id) {
    // A node that waits to join may call its own address; the reply then says that it is waiting.
    return introduction.guest() ? Status{} : fail(ErrorCode::kConflict, "the node has reached itself");
  }
  if (are_different_clusters(self.cluster_id, caller.cluster_id)) {
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("node {} belongs to cluster {}, node {} at this address to cluster {}", caller.node_id,
                            caller.cluster_id, self.node_id, self.cluster_id));
  }
  if (self.cluster_id.is_nil() && !introduction.guest()) {
    return fail(ErrorCode::kUnavailable, fmt::format("node {} {}", self.node_id, kWaitsToJoin));
  }
  if (introduction.expected_node != NodeId() && introduction.expected_node != self.node_id) {
    return fail(ErrorCode::kConflict, fmt::format("node {} was expected at this address, but it is node {}",
                                                  introduction.expected_node, self.node_id));
  }
  if (caller.node_id == self.node_id) {
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("node id {} is in use by the node at {}{}", self.node_id, self.peer_address,
                            caller.disk_id == self.disk_id ? "; was its data directory copied?" : ""));
  }
  return {};
}

Status check_proof(const AdmissionRules& rules, const PeerIntroduction& introduction) {
  const PeerIdentity& caller = introduction.identity;
  if (introduction.is_proven) return {};
  if (introduction.guest() && rules.requires_proof) {
    return fail(
        ErrorCode::kIdentityRefused,
        fmt::format("this cluster admits only nodes with its join token, and node {} has none or another one. {}",
                    caller.node_id, kTokenAdvice));
  }
  if (rules.admits_without_proof(caller.node_id, caller.disk_id)) return {};
  return fail(ErrorCode::kNotAllowed,
              fmt::format("node {} has not proved the cluster's secret, and needs the join token. {}", caller.node_id,
                          kTokenAdvice));
}

Status check_proof_of_reply(const AdmissionRules& rules, const peer::HelloReply& reply, bool is_proven) {
  if (is_proven || rules.admits_without_proof(NodeId(reply.node_id()), uuid_of_field(reply.disk_id()))) return {};
  return fail(ErrorCode::kNotAllowed,
              fmt::format("node {} has neither this node's join token nor its cluster's secret. {}", reply.node_id(),
                          kTokenAdvice));
}

peer::HelloReply make_hello_reply(const PeerIdentity& self, const Status& verdict) {
  peer::HelloReply reply;
  reply.set_format_version(kPeerFormatVersion);
  reply.set_cluster_id(uuid_field(self.cluster_id));
  reply.set_test_copy(self.test_copy);
  reply.set_node_id(self.node_id.value());
  reply.set_disk_id(uuid_field(self.disk_id));
  reply.set_metadata_level(self.metadata_level);
  if (!verdict) {
    reply.set_error(static_cast<std::uint32_t>(verdict.error().code));
    reply.set_detail(verdict.error().detail);
  }
  return reply;
}

Status check_hello_reply(const PeerIdentity& self, NodeId expected_node, const peer::HelloReply& reply) {
  if (is_of_other_copy(self, reply)) return other_copy_error(self.test_copy, reply.test_copy());
  if (reply.error() != 0) {
    return fail(error_from_number(static_cast<std::uint16_t>(reply.error())), reply.detail());
  }
  if (foreign_cluster(self, reply)) {
    return fail(ErrorCode::kConflict, fmt::format("node {} at this address belongs to cluster {}", reply.node_id(),
                                                  uuid_of_field(reply.cluster_id())));
  }
  if (expected_node != NodeId() && NodeId(reply.node_id()) != expected_node) {
    return fail(ErrorCode::kConflict,
                fmt::format("node {} was expected at this address, but it is node {}", expected_node, reply.node_id()));
  }
  return {};
}

bool says_it_waits_to_join(const Error& error) { return error.detail.ends_with(kWaitsToJoin); }

bool foreign_cluster(const PeerIdentity& self, const peer::HelloReply& reply) {
  return are_different_clusters(self.cluster_id, uuid_of_field(reply.cluster_id()));
}

}  // namespace walrus::net
