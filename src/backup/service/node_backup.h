// All that a node does with the bucket, besides its shards. Each node tells the cluster whether it reaches the bucket,
// and what fails. The lowest node that is up also begins timelines, confirms claims, takes the checkpoints, sweeps and
// recalls; it does no harm if two believe for a while that they are that node. That node also moves the cluster off a
// timeline that has another writer.
//
// It works from its construction on. Loop thread only.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "backup/format/layout.h"
#include "backup/service/checkpoint_request.h"
#include "backup/service/context.h"
#include "backup/service/rival_watch.h"
#include "backup/service/topic_restore.h"
#include "backup/service/upload_watch.h"

namespace walrus::backup {

class NodeBackup {
 public:
  using TextDone = std::move_only_function<void(Result<std::string>)>;

  explicit NodeBackup(Context context);

  /// For the uploader of a shard; any thread may call the result.
  ReportOutcome reporter_for(std::uint32_t shard);
  /// For the readers of a shard; any thread may call the result.
  ReportFailedRead failed_read_reporter();
  UploadWatch& uploads() { return uploads_; }
  /// One at a time; kOverloaded otherwise.
  void restore(TopicRestore request, TextDone done);
  /// See checkpoint_request.h. A few at a time; kOverloaded otherwise.
  void checkpoint(CheckpointRequest asked, TextDone done);

 private:
  bool coordinates(const metadata::View& view) const;
  /// True if this node coordinates, and has no reason to leave the timeline.
  bool may_write(const metadata::View& view) const;
  void note(const std::string& work, const Status& outcome);
  /// Notes the outcome of work in `timeline`. kFenced means that the work has found another writer.
  void note(const std::string& work, Timeline timeline, const Status& outcome);
  void log_notices(const metadata::View& view);
  io::Flow<> keep_reporting();
  io::Flow<> keep_timeline();
  io::Flow<> keep_checkpointing();
  io::Flow<> keep_sweeping();
  io::Flow<> keep_recalling();
  io::Flow<Status> probe(Timeline timeline);
  io::Flow<Status> next_timeline(metadata::ViewPtr view);

  const Context context_;
  RivalWatch watch_{context_};
  std::map<std::string, std::string> errors_;  // by the kind of work
  std::vector<std::string> notices_;           // notices that were already logged
  Timeline next_timeline_ = 0;                 // kept over failed attempts, which may have written its marker
  Timeline contested_ = 0;                     // a timeline known to have another writer
  UploadWatch uploads_{context_, [this](const std::string& work, const Status& outcome) { note(work, outcome); }};
  io::RunningFlow reporting_;
  io::RunningFlow timeline_;
  io::RunningFlow checkpointing_;
  io::RunningFlow sweeping_;
  io::RunningFlow recalling_;
  io::RunningFlow restoring_;
  std::array<io::RunningFlow, 16> checkpoint_requests_;
};

/// For a node that had a bucket and was started without one: tells the cluster, and ends.
io::Flow<> report_no_bucket(io::Loop& loop, metadata::MetadataClient& metadata, NodeId self);

}  // namespace walrus::backup
