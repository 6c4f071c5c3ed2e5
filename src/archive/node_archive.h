// All that a node does with the bucket, besides its shards. Each node tells the cluster whether it reaches the bucket,
// and what fails. The lowest node that is up also begins timelines, takes the checkpoints and sweeps; it does no harm
// if two believe for a while that they are that node.
//
// It works from its construction on. Loop thread only.
#pragma once

#include <map>
#include <string>

#include "archive/context.h"
#include "archive/topic_restore.h"
#include "backup/layout.h"

namespace walrus::archive {

class NodeArchive {
 public:
  using RestoreDone = std::move_only_function<void(Result<std::string>)>;

  explicit NodeArchive(Context context);

  /// For the uploader of a shard; any thread may call the result.
  ReportOutcome reporter_for(std::uint32_t shard);
  /// One at a time; kOverloaded otherwise.
  void restore(TopicRestore request, RestoreDone done);

 private:
  bool coordinates(const metadata::View& view) const;
  void note(const std::string& work, const Status& outcome);
  io::Flow<> keep_reporting();
  io::Flow<> keep_checkpointing();
  io::Flow<> keep_sweeping();
  io::Flow<Status> probe(backup::Timeline timeline);
  io::Flow<Status> begin_timeline(metadata::ViewPtr view);
  io::Flow<> run_restore(TopicRestore request, RestoreDone done);

  const Context context_;
  std::map<std::string, std::string> errors_;  // by the kind of work
  backup::Timeline next_timeline_ = 0;         // kept over failed attempts, which may have written its marker
  io::RunningFlow reporting_;
  io::RunningFlow checkpointing_;
  io::RunningFlow sweeping_;
  io::RunningFlow restoring_;
};

/// For a node that had a bucket and was started without one: tells the cluster, and ends.
io::Flow<> report_no_bucket(io::Loop& loop, metadata::MetadataClient& metadata, NodeId self);

}  // namespace walrus::archive
