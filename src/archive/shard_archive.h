// All that a shard does with the bucket. It works from its construction on, and has to be destroyed before the broker.
// Loop thread only.
#pragma once

#include <optional>

#include "archive/cold_reader.h"
#include "archive/cut_reporter.h"
#include "archive/uploader.h"

namespace walrus::archive {

class ShardArchive {
 public:
  ShardArchive(Context context, ShardParts shard, ReportOutcome report)
      : context_(std::move(context)), shard_(std::move(shard)), cold_(context_, shard_.reader.decompressed()) {
    shard_.reader.set_cold_source(&cold_);
    cuts_.emplace(context_, shard_);
    uploader_.emplace(context_, shard_, std::move(report));
  }
  ShardArchive(const ShardArchive&) = delete;
  ~ShardArchive() { shard_.reader.set_cold_source(nullptr); }

  /// Before the store closes.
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

}  // namespace walrus::archive
