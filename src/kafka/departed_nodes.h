// The nodes that went down a moment ago. Metadata responses still list them as brokers, though never as leaders.
//
// librdkafka can deadlock if one response both drops a broker and moves its partitions, while the client validates a
// leader epoch with that broker. Our epochs rise at each roll, so most consumers of a dead node are in that state
// (ADR 39). Loop thread only.
#pragma once

#include <chrono>
#include <map>

#include "io/loop.h"
#include "metadata/metadata_client.h"

namespace walrus::kafka {

class DepartedNodes {
 public:
  /// librdkafka asks about once a second while a leader is down.
  static constexpr std::chrono::seconds kListedFor{3};
  /// librdkafka's default of reconnect.backoff.max.ms.
  static constexpr std::chrono::seconds kLongestReconnectPause{10};

  /// The references must outlive the object.
  DepartedNodes(io::Loop& loop, metadata::MetadataClient& metadata);
  DepartedNodes(const DepartedNodes&) = delete;
  DepartedNodes& operator=(const DepartedNodes&) = delete;

  bool contains(NodeId node) const;
  /// Clients that have failed to reach the node may still be waiting to try again.
  bool has_just_returned(NodeId node) const;

 private:
  io::Loop& loop_;
  std::map<NodeId, io::TimePoint> listed_until_;
  std::map<NodeId, io::TimePoint> returned_at_;
  metadata::MetadataClient::Subscription subscription_;
};

}  // namespace walrus::kafka
