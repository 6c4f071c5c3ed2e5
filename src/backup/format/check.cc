#include "backup/format/check.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <tuple>

#include "backup/format/restore.h"
#include "backup/format/upload_index.h"
#include "storage/segment/content_hash.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxListed = 100;

bool is_damage(const Error& error) {
  return error.code == ErrorCode::kNotFound || error.code == ErrorCode::kCorrupt ||
         error.code == ErrorCode::kUnsupported;
}

Status check_block(const SharedBytes& bytes, const Block& before, const Block& block) {
  WALRUS_ASSIGN(const auto batches, batches_in(bytes, before.end, block.end, SIZE_MAX));
  std::uint64_t hash = before.hash;
  for (const SharedBytes& batch : batches) {
    WALRUS_ASSIGN(const storage::BatchHeader header, storage::check_batch(batch.view()));
    hash = storage::extend_hash(hash, header);
  }
  return hash == block.hash ? Status()
                            : fail(ErrorCode::kCorrupt, fmt::format("other records from offset {} on", before.end));
}

class BucketCheck {
 public:
  BucketCheck(object_store::Bucket& bucket, CheckOptions options) : bucket_(bucket), options_(options) {}

  io::Flow<Result<CheckReport>> run() {
    WALRUS_CO_ASSIGN(const Catalog catalog, co_await read_catalog(bucket_));
    WALRUS_CO_TRY(co_await list_all());  // after the checkpoints, so that it has their objects
    for (const auto& [timeline, listing] : catalog) {
      const std::uint64_t before = report_.checkpoints;
      for (const CheckpointName& name : listing.checkpoints | std::views::reverse) {
        WALRUS_CO_TRY(co_await check(name));
        if (options_.newest_only) break;
      }
      if (report_.checkpoints > before || listing.checkpoints.empty()) continue;
      report_.faults.push_back(timeline_name(timeline) + " is not checked: its checkpoints have expired meanwhile");
    }
    if (report_.checkpoints == 0) report_.faults.emplace_back("the bucket has no checkpoint");
    for (const auto& [key, needed] : objects_) ++(needed ? report_.objects : report_.unneeded);
    co_return report_;
  }

 private:
  io::Flow<Status> list_all() {
    object_store::Response page;
    do {
      WALRUS_CO_ASSIGN(
          page, co_await bucket_.call({.kind = object_store::Request::Kind::kList, .key = "", .after = page.next}));
      for (const std::string& key : page.keys) {
        const Timeline timeline = parse_timeline(key.substr(0, key.find('/'))).value_or(0);
        const bool known = key.starts_with(kMarkers) || key.starts_with(holds_of(timeline)) ||
                           key.starts_with(checkpoints_of(timeline)) || ClaimName::parse(key);
        if (DataName::parse(key)) {
          objects_[key] = false;
        } else if (!known && report_.unknown.size() < kMaxListed) {
          report_.unknown.push_back(key);
        }
      }
    } while (!page.next.empty());
    co_return Status();
  }

  io::Flow<Status> check(CheckpointName name) {
    const auto checkpoint = co_await read_checkpoint(bucket_, name);
    if (!checkpoint && !is_damage(checkpoint.error())) co_return fail(checkpoint.error());
    const auto state = checkpoint ? restored_cluster(*checkpoint, {.node = NodeId(1), .disk_id = Uuid(1, 1)})
                                  : fail(checkpoint.error());
    std::vector<std::string> faults;
    if (!state) faults.push_back(state.error().message());
    for (const auto& partition : (state ? *state : metadata::Snapshot::default_instance()).topics()) {
      for (const auto& segment : partition.segments()) {
        if (!segment.has_upload() || !checked_.emplace(DataName::index_of(segment.upload()).key(), 0).second) continue;
        const Status sound = co_await check(segment);
        if (!sound && !is_damage(sound.error())) co_return sound;
        if (!sound) {
          faults.push_back(
              fmt::format("topic {} segment {}: {}", partition.name(), segment.id(), sound.error().message()));
        }
      }
    }
    if (!faults.empty()) {
      const auto still_there = co_await bucket_.get(name.key(), 0, 1);
      if (!still_there && still_there.error().code == ErrorCode::kNotFound) {
        co_return Status();  // it has expired meanwhile
      }
    }
    ++report_.checkpoints;
    for (const std::string& fault : faults) {
      if (report_.faults.size() < kMaxListed) {
        report_.faults.push_back(fmt::format("checkpoint of {}: {}", time_text(name.time_ms), fault));
      }
    }
    co_return Status();
  }

  io::Flow<Status> check(const metadata::Snapshot::Segment& segment) {
    WALRUS_CO_ASSIGN(const UploadIndex index, co_await download_index(bucket_, segment.upload()));
    for (const std::string& key : index.keys(segment.upload())) {
      if (!objects_.contains(key)) co_return fail(ErrorCode::kNotFound, key);
      objects_[key] = true;
    }
    for (std::size_t i = 0; i < index.size() && !options_.quick; ++i) {
      const Extent extent = index[i].extent(segment.upload());
      if (!checked_.emplace(extent.key, extent.position).second) continue;
      WALRUS_CO_ASSIGN(const SharedBytes bytes, co_await download(bucket_, extent));
      WALRUS_CO_TRY(check_block(bytes, i > 0 ? index[i - 1] : Block{.end = Offset(segment.base())}, index[i]));
      report_.bytes_read += bytes.size();
    }
    co_return Status();
  }

  object_store::Bucket& bucket_;
  const CheckOptions options_;
  CheckReport report_;
  std::map<std::string, bool> objects_;                      // of uploads; true once a checkpoint needs it
  std::set<std::pair<std::string, std::uint64_t>> checked_;  // by key and position
};

}  // namespace

io::Flow<Result<CheckReport>> check_bucket(object_store::Bucket& bucket, CheckOptions options) {
  BucketCheck check(bucket, options);
  co_return co_await check.run();
}

}  // namespace walrus::backup
