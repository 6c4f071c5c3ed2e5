// Keeps the rules by which this node admits other nodes (docs/internals/adr/0090), from its settings and the metadata.
// It gives a cluster without a secret one, and keeps that in the file `cluster_secret`, for a start with damaged Raft
// files. The file of the join token is read again every few seconds.
//
// Failure: open() names the setting that is wrong. A state file that cannot be written is logged, and tried again.
// Node loop thread only; peers() is shared.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/result.h"
#include "io/file.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"
#include "net/peer/peer_admission.h"
#include "server/config.h"

namespace walrus::server {

class NodeAdmission {
 public:
  /// `config` outlives the object.
  explicit NodeAdmission(const Config& config) : config_(config) {}

  /// Reads the join token.
  Status open();
  /// `stored` is null if the metadata cannot be read. REQUIRES: the node's directory is locked. The references outlive
  /// the object, or stop().
  void start(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata, const metadata::View* stored);
  void stop();
  void adopt_secret(const std::string& secret);

  const std::shared_ptr<net::PeerAdmission>& peers() const { return peers_; }

 private:
  Result<std::string> read_token() const;
  void note_members(const metadata::View& view);
  void on_view(const metadata::View& view);
  void publish();
  void save();
  io::Flow<> keep_up(io::Loop& loop, metadata::MetadataClient& metadata);

  const Config& config_;
  const std::shared_ptr<net::PeerAdmission> peers_ = std::make_shared<net::PeerAdmission>();
  io::Disk* disk_ = nullptr;
  std::string token_;
  std::string secret_;    // as the cluster has committed it
  std::string expected_;  // what the secret will be, as far as the stored metadata tells
  bool has_users_ = false;
  std::map<NodeId, Uuid> members_;
  metadata::Version members_version_ = 0;
  std::string saved_;  // the content of the state file
  bool save_failed_ = false;
  metadata::MetadataClient::Subscription views_;
  io::RunningFlow upkeep_;
};

/// kInvalidArgument for a node that is to join others and to require logins, but could not prove itself to them.
Status check_new_node_can_prove(const Config& config);

}  // namespace walrus::server
