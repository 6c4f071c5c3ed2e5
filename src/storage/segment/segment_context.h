// What the segments of a shard share. Completions keep it alive, and do nothing once the shard's store is `gone`. Loop
// thread only.
#pragma once

#include <algorithm>
#include <memory>
#include <string>

#include "base/memory_pools.h"
#include "io/disk_queue.h"
#include "io/file.h"
#include "storage/lengths/shard_lengths.h"
#include "storage/options.h"
#include "storage/promises/shard_promises.h"
#include "storage/segment.h"
#include "storage/segment/damage_surveys.h"
#include "storage/segment/file_cache.h"
#include "storage/segment/index_cache.h"
#include "storage/segment/read_ahead.h"
#include "storage/segment/read_budget.h"
#include "storage/segment/segment_write.h"

namespace walrus::storage {

struct SegmentContext {
  static constexpr std::size_t kMinReadFiles = 8;

  io::Disk& disk;
  io::Loop& loop;
  std::string directory;  ///< of the node
  EngineOptions options;
  FileCache files;
  ShardPromises promises;
  ShardLengths lengths;
  std::shared_ptr<WriteBuffers> buffers = std::make_shared<WriteBuffers>();
  io::DiskQueue queue{loop, options.scheduler};
  ReadBudget read_buffers{options.max_read_buffer_bytes};
  ReadBudget read_files{std::max(options.max_segment_files / 8, kMinReadFiles)};
  ReadAhead read_ahead{loop, queue, options.read_ahead_bytes};
  IndexCache indexes{options.max_index_bytes};
  DamageSurveys surveys{disk, loop};
  Status takes_appends = {};           ///< ShardStore::refuse_appends()
  AppendObserver* observer = nullptr;  ///< ShardStore::observe_appends()
  bool gone = false;

  MemoryAmounts memory() const {
    return {.disk_reads = read_buffers.in_use(),
            .unwritten = buffers->memory_bytes(),
            .read_ahead = read_ahead.bytes(),
            .indexes = indexes.bytes()};
  }
  /// Also drops the reads that wait, which hold this context.
  void close() {
    gone = true;
    queue.close();
    read_buffers.clear();
    read_files.clear();
    read_ahead.clear();
    surveys.close();
  }
};

}  // namespace walrus::storage
