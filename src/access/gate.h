// The one place that says whether a client may do something, whatever protocol it speaks. One for each loop.
//
// Happy path: check() before a request is carried out. While the cluster has no users that is a look at a null pointer.
//
// Failure: kNotAllowed names the right that is missing. It is the same whether there is such a topic or not. Until the
// node has heard from its cluster it answers METRICS alone, to the users that it had stored. Loop thread only.
#pragma once

#include <string>
#include <string_view>

#include "access/caller.h"
#include "metadata/metadata_client.h"
#include "metadata/state/access.h"
#include "protocol/text.h"

namespace walrus::access {

/// What a node knows of users at its start.
struct AtStart {
  metadata::AccessPtr stored = {};  ///< in its directory; holds until it has heard from the cluster
  bool awaits_user = false;         ///< until the cluster has its first user, nobody may do anything here
};

class Gate {
 public:
  explicit Gate(metadata::MetadataClient& metadata, const AtStart& start = {});

  /// Everybody may do everything: nothing has to be checked.
  bool open() const { return open_; }
  /// Null while no users and rights are known.
  const metadata::AccessPtr& access() const { return access_; }
  /// An error that passes by itself, while access() is not yet that of the cluster.
  Status check_current() const;

  bool may(Caller& caller, metadata::Operation operation, metadata::Resource resource, std::string_view name) const;
  Status check(Caller& caller, metadata::Operation operation, metadata::Resource resource,
               std::string_view name = metadata::kClusterName) const;
  /// Whether there may be a topic that the client may write.
  Status check_writer(Caller& caller) const;
  /// All that a request of the text protocol needs.
  Status check(Caller& caller, const protocol::Request& request) const;

  /// metadata::kAny: every topic.
  bool may_see_topic(Caller& caller, std::string_view name) const;
  Status check_sees_cluster(Caller& caller) const {
    return check(caller, metadata::Operation::kDescribe, metadata::Resource::kCluster);
  }
  bool knows_topic(std::string_view name) const { return metadata_.view()->find_topic(name) != nullptr; }
  /// The client has not logged in, and may do nothing before that.
  bool is_stranger(const Caller& caller) const;
  /// Bytes per second that the client's user may move on this node; 0: no bound.
  std::uint64_t bytes_per_second(const Caller& caller) const;

 private:
  void follow(const metadata::View& view);
  Status refuse(const Caller& caller, std::string_view what) const;
  /// What rights call the topic that a request names: `logs` for its partition `logs#3`.
  std::string topic_of(std::string_view log) const;
  bool knows_user(Caller& caller) const;

  metadata::MetadataClient& metadata_;
  const metadata::AccessPtr nobody_;  // while the first user is awaited
  metadata::AccessPtr access_;
  bool in_cluster_ = false;  // the node has heard from it
  bool open_ = false;
  metadata::MetadataClient::Subscription changes_;
};

/// "write"
std::string_view word_for(metadata::Operation operation);
std::string_view word_for(metadata::Resource resource);

}  // namespace walrus::access
