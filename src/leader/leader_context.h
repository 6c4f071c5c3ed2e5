// What the partition leaders of one shard share. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cursors/group_table.h"
#include "io/transport.h"
#include "leader/append_outcomes.h"
#include "leader/options.h"
#include "leader/roll_backoff.h"
#include "leader/seal_requests.h"
#include "metadata/metadata_client.h"
#include "producers/partition_producers.h"
#include "replication/bundles.h"
#include "replication/follower_windows.h"
#include "sealed/sealed_reader.h"
#include "storage/shard_store.h"
#include "transactions/change_proposer.h"

namespace walrus::leader {

/// Everything that the context refers to outlives the leaders.
struct LeaderContext {
  io::Loop& loop;
  storage::ShardStore& store;
  metadata::MetadataClient& metadata;
  io::Transport& transport;
  replication::Bundler* bundler = nullptr;
  io::Admission& writes;  ///< of the shard's clients
  sealed::SealedReader& reader;
  producers::ShardProducers& producers;
  transactions::ChangeProposer& transactions;
  SealRequests& seals;
  const LeaderOptions& options;
  std::function<void(const std::shared_ptr<cursors::Group>&, cursors::Urgency)> group_changed;
  std::function<void(const std::string& topic, std::string batch, io::Done done)> append_elsewhere;
  /// Proposes all positions of the shard's groups that Raft does not have yet.
  std::function<void(io::Done)> flush_groups;
  /// Called when this node begins to lead a segment that it may have followed so far.
  std::function<void(storage::SegmentKey)> stop_following = [](storage::SegmentKey) {};
  std::shared_ptr<AppendOutcomes> outcomes = std::make_shared<AppendOutcomes>(loop, metadata);
  std::shared_ptr<replication::FollowerWindows> follower_windows =
      std::make_shared<replication::FollowerWindows>(writes, options.memory);
  std::shared_ptr<RollBackoff> backoff = std::make_shared<RollBackoff>(loop);
};

}  // namespace walrus::leader
