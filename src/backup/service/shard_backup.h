// All that a shard does with the bucket. It works from its construction on, and has to be destroyed before the broker.
// Loop thread only.
#pragma once

#include <optional>

#include "backup/service/cold_reader.h"
#include "backup/service/cut_reporter.h"
#include "backup/service/uploader.h"

namespace walrus::backup {

class ShardBackup {
 public:
  ShardBackup(Context context, ShardParts shard, ReportOutcome report, ReportFailedRead failed_read)
      : context_(std::move(context)),
        shard_(std::move(shard)),
        cold_(context_, shard_.reader.decompressed(), std::move(failed_read)) {
    shard_.reader.set_cold_source(&cold_);
    cuts_.emplace(context_, shard_);
    uploader_.emplace(context_, shard_, std::move(report));
  }
  ShardBackup(const ShardBackup&) = delete;
  ~ShardBackup() { shard_.reader.set_cold_source(nullptr); }

  /// For Context::read_records.
  void read_records(storage::SegmentKey key, Offset from, storage::BatchesDone done) {
    if (!uploader_) return done(fail(ErrorCode::kShuttingDown));
    uploader_->read(key, from, kBlockBytes, std::move(done));
  }

  /// Call it before the store closes.
  void stop() {
    cuts_.reset();
    uploader_.reset();
  }

 private:
  const Context context_;
  const ShardParts shard_;
  ColdReader cold_;
  std::optional<CutReporter> cuts_;
  std::optional<Uploader> uploader_;
};

}  // namespace walrus::backup
