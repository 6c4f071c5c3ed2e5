#include "backup/service/sweep.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "backup/format/catalog.h"
#include "backup/format/upload_index.h"
#include "backup/service/claim.h"
#include "backup/service/missing_uploads.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::backup {
namespace {

class Sweep {
 public:
  explicit Sweep(const Context& context)
      : context_(context), view_(context.metadata.view()), timeline_(view_->backup().state.timeline()) {}

  io::Flow<Status> run() {
    WALRUS_CO_TRY(co_await look_for_holds());
    WALRUS_CO_ASSIGN(const bool has_checkpoint, co_await expire());
    if (!has_checkpoint) co_return Status();
    WALRUS_CO_TRY(co_await look_for_holds());  // of a restore from a checkpoint that has just expired
    note_needs();
    WALRUS_CO_TRY(co_await sweep_data());
    if (!held_ && oldest_is_complete_) WALRUS_CO_TRY(co_await release_holds());
    co_return co_await replace_missing();
  }

 private:
  io::Flow<Status> look_for_holds() {
    WALRUS_CO_ASSIGN(const auto holds, co_await context_.bucket.list(holds_of(timeline_)));
    held_ = !holds.empty();
    co_return Status();
  }

  /// Keeps the newest complete checkpoint that is older than the window, so that every time within it can be restored.
  /// Under a hold none expires: the other cluster may have no checkpoint of its own yet.
  io::Flow<Result<bool>> expire() {
    const auto keep_ms = static_cast<std::uint64_t>(context_.options.keep / std::chrono::milliseconds(1));
    WALRUS_CO_ASSIGN(auto keys, co_await context_.bucket.list(checkpoints_of(timeline_)));
    std::optional<CheckpointName> oldest;
    std::vector<CheckpointName> names;
    for (const std::string& key : keys) {
      const auto name = CheckpointName::parse(key);
      if (!name || name->version < view_->backup().state.kept_from()) continue;
      names.push_back(*name);
      const bool is_old = name->passed_ms + keep_ms <= view_->backup().state.passed_ms();
      if (!oldest || (name->complete && is_old && !held_)) oldest = name;
    }
    WALRUS_CO_TRY(co_await expect_own_checkpoints(context_, timeline_, std::move(names)));
    if (!oldest) co_return false;
    WALRUS_CO_ASSIGN(oldest_, co_await read_checkpoint(context_.bucket, *oldest));
    oldest_is_complete_ = oldest->complete;
    metadata::ChangeBackup change;
    change.set_expire_before(oldest->version);
    WALRUS_CO_ASSIGN(const metadata::Version expired, co_await context_.propose(change));
    WALRUS_CO_TRY(co_await claim(expired));
    view_ = context_.metadata.view();  // has the pins of all restores from expired checkpoints
    const metadata::BackupState& state = view_->backup().state;
    if (state.timeline() != timeline_ || state.kept_from() != oldest->version) co_return fail(ErrorCode::kConflict);
    std::erase_if(keys, [&](const std::string& key) {
      const auto name = CheckpointName::parse(key.ends_with(".new") ? key.substr(0, key.rfind('.')) : key);
      return !name || name->version >= oldest->version;
    });
    WALRUS_CO_TRY(co_await remove(std::move(keys)));
    co_return true;
  }

  /// A full bucket takes no claim until a sweep has made room. Each of its checkpoints followed a confirmed claim, so
  /// what one proves dead is dead to whoever continues the timeline.
  io::Flow<Status> claim(metadata::Version expired) {
    const metadata::BackupState& before = view_->backup().state;
    if (!metadata::claim_is_stuck(before)) co_return co_await claim_timeline(context_, timeline_, expired);
    WALRUS_CO_TRY(co_await expect_own_claims(context_, timeline_));
    // Otherwise the listed checkpoints may include one that no rival has had the time to notice.
    if (context_.metadata.view()->backup().state.confirmed() == before.confirmed()) co_return Status();
    co_return fail(ErrorCode::kConflict);
  }

  void note_needs() {
    for (const auto& pin : view_->backup().state.pins()) pinned_.insert(pin.partition());
    for (const metadata::Upload* upload : uploads_in(oldest_.state())) {
      needed_[DataName::index_of(*upload).folder()].push_back(upload);
    }
    for (const auto& partition : oldest_.state().topics()) {
      for (const auto& segment : partition.segments()) {
        recorded_[{partition.id(), segment.id()}] = segment.upload().recorded();
      }
    }
    for (const metadata::PartitionPtr& partition : all_partitions(*view_)) {
      for (const metadata::SegmentInfo& segment : partition->segments) {
        if (!segment.upload || segment.upload->objects() == 0 || segment.upload->timeline() != timeline_) continue;
        unconfirmed_.emplace(DataName::index_of(*segment.upload).folder(), &segment);
      }
    }
  }

  io::Flow<Status> sweep_data() {
    object_store::Response page;
    std::string folder;
    std::vector<std::string> keys;
    do {
      WALRUS_CO_ASSIGN(
          page, co_await context_.bucket.call(
                    {.kind = object_store::Request::Kind::kList, .key = data_of(timeline_), .after = page.next}));
      for (const std::string& key : page.keys) {
        const auto name = DataName::parse(key);
        if (!name || name->timeline != timeline_) continue;
        if (name->folder() != folder) {
          co_await sweep_folder(std::exchange(folder, name->folder()), std::exchange(keys, {}));
        }
        keys.push_back(key);
      }
      WALRUS_CO_TRY(co_await remove(std::exchange(dead_, {})));
    } while (!page.next.empty());
    co_await sweep_folder(folder, keys);
    co_return co_await remove(std::move(dead_));
  }

  /// A folder with just as many objects as its upload costs no request.
  io::Flow<> sweep_folder(std::string folder, std::vector<std::string> keys) {
    const std::size_t count = keys.size();
    for (auto [at, end] = unconfirmed_.equal_range(folder); at != end;) {
      at = count >= at->second->upload->objects() ? unconfirmed_.erase(at) : std::next(at);
    }
    std::erase_if(keys, [this](const std::string& key) { return held_ || may_be_needed_later(*DataName::parse(key)); });
    for (const metadata::Upload* upload : needed_[folder]) {
      if (keys.empty() || count <= upload->objects()) co_return;
      const auto index = co_await download_index(context_.bucket, *upload);
      if (!index) co_return;  // no proof
      std::erase_if(keys, [needed = index->keys(*upload)](const std::string& key) { return needed.contains(key); });
    }
    dead_.insert(dead_.end(), keys.begin(), keys.end());
  }

  bool may_be_needed_later(const DataName& name) const {
    if (name.version >= oldest_.state().version() || pinned_.contains(name.partition)) return true;
    const auto listed = recorded_.find({name.partition, name.segment});
    return listed != recorded_.end() && listed->second <= name.version;
  }

  io::Flow<Status> release_holds() {
    if (!pinned_.empty()) co_return Status();
    const auto& ancestors = view_->backup().state.ancestors();
    std::set<Timeline> unneeded(ancestors.begin(), ancestors.end());
    for (const metadata::Upload* upload : uploads_in(oldest_.state())) unneeded.erase(upload->timeline());
    for (const Timeline each : unneeded) {
      WALRUS_CO_TRY(co_await context_.bucket.remove({hold_key(each, timeline_)}));
    }
    co_return Status();
  }

  io::Flow<Status> replace_missing() {
    Status outcome;
    for (const auto& [folder, segment] : unconfirmed_) {
      if (segment->remote()) {
        outcome =
            fail(ErrorCode::kNotFound, fmt::format("objects are missing in {}, and no node has their records", folder));
        continue;
      }
      (void)co_await upload_again(context_, *view_, *segment);  // or the next sweep does
    }
    co_return outcome;
  }

  io::Flow<Status> remove(std::vector<std::string> keys) {
    const std::size_t count = keys.size();
    WALRUS_CO_TRY(co_await context_.bucket.remove(std::move(keys)));
    context_.counters.deleted_objects += count;
    co_return Status();
  }

  const Context& context_;
  metadata::ViewPtr view_;
  const Timeline timeline_;
  metadata::StoredCheckpoint oldest_;
  bool oldest_is_complete_ = false;
  bool held_ = false;
  std::set<std::uint64_t> pinned_;
  std::map<std::string, std::vector<const metadata::Upload*>> needed_;             // by oldest_, by folder
  std::map<std::pair<std::uint64_t, std::uint64_t>, metadata::Version> recorded_;  // for each segment of oldest_
  std::multimap<std::string, const metadata::SegmentInfo*> unconfirmed_;           // of view_, by folder
  std::vector<std::string> dead_;
};

}  // namespace

io::Flow<Status> sweep(const Context& context) {
  Sweep one(context);
  co_return co_await one.run();
}

}  // namespace walrus::backup
