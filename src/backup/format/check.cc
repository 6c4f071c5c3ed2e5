#include "backup/format/check.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "backup/format/restore.h"
#include "backup/format/upload_check.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxListed = 100;

class BucketCheck {
 public:
  BucketCheck(object_store::Bucket& bucket, CheckOptions options) : bucket_(bucket), options_(options) {}

  io::Flow<Result<CheckReport>> run() {
    WALRUS_CO_ASSIGN(const Catalog catalog, co_await read_catalog(bucket_));
    WALRUS_CO_TRY(co_await list_all());  // after the checkpoints, so that the listing has their objects
    for (const auto& [timeline, listing] : catalog) {
      if (!listing.has_marker) report_.faults.push_back(lost_marker_text(timeline));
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
    report_.bytes_read = uploads_.bytes_read();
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
                           key.starts_with(checkpoints_of(timeline)) || ClaimName::parse(key) || DamageNote::parse(key);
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
    if (!checkpoint && !is_fault_of_object(checkpoint.error())) co_return fail(checkpoint.error());
    const auto state = checkpoint ? restored_cluster(*checkpoint, {.node = NodeId(1), .disk_id = Uuid(1, 1)})
                                  : fail(checkpoint.error());
    std::vector<std::string> faults;
    if (!state) faults.push_back(state.error().message());
    if (state) WALRUS_CO_TRY(co_await uploads_.check(*state, faults));
    if (!faults.empty()) {
      const auto still_there = co_await bucket_.get(name.key(), 0, 1);
      if (!still_there && still_there.error().code == ErrorCode::kNotFound) {
        co_return Status();  // the checkpoint has expired meanwhile
      }
    }
    ++report_.checkpoints;
    if (faults.empty()) {
      report_.newest_intact.try_emplace(name.timeline, name);
    } else {
      ++report_.faulty_checkpoints;
    }
    for (const std::string& fault : faults) {
      if (report_.faults.size() < kMaxListed && listed_faults_.insert(fault).second) {
        report_.faults.push_back(fmt::format("checkpoint of {}: {}", time_text(name.time_ms), fault));
      }
    }
    co_return Status();
  }

  object_store::Bucket& bucket_;
  const CheckOptions options_;
  CheckReport report_;
  std::set<std::string> listed_faults_;
  UploadCheck::Objects objects_;
  UploadCheck uploads_{bucket_, objects_, !options_.quick};
};

}  // namespace

io::Flow<Result<CheckReport>> check_bucket(object_store::Bucket& bucket, CheckOptions options) {
  BucketCheck check(bucket, options);
  co_return co_await check.run();
}

}  // namespace walrus::backup
