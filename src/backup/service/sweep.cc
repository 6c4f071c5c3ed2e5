#include "backup/service/sweep.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <ranges>
#include <set>

#include "backup/format/catalog.h"
#include "backup/format/damage_notes.h"
#include "backup/format/upload_index.h"
#include "backup/service/claim.h"
#include "backup/service/missing_uploads.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/backup/lost_records.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kDeadKeysAtOnce = 1'000;

/// What the oldest kept checkpoint and the present view need. Any thread.
struct Needs {
  Needs(const metadata::Snapshot& oldest, const metadata::ViewPtr& view)
      : version(oldest.version()), unseen(view, view->backup().state.timeline()) {
    for (const auto& pin : view->backup().state.pins()) {
      pinned.insert(pin.partition());
      if (pin.shared_from() != 0) pinned_shared_from = std::min(pinned_shared_from, pin.shared_from());
    }
    for (const metadata::Upload* upload : uploads_in(oldest)) {
      timelines.insert(upload->timeline());
      if (upload->has_shared()) shared.insert(DataName::index_of(*upload).key());
      if (own_objects(*upload) > 0) uploads[DataName::folder_of(*upload)].push_back(*upload);
    }
    for (const auto& partition : oldest.topics()) {
      for (const auto& segment : partition.segments()) {
        // A segment that was sealed empty gets no later upload, which would prove its objects dead.
        const bool is_sealed = segment.state() == static_cast<std::uint32_t>(metadata::SegmentState::kSealed);
        if (is_sealed && segment.end() == segment.base() && !segment.has_upload()) continue;
        recorded[{partition.id(), segment.id()}] = segment.upload().recorded();
      }
    }
    for (const metadata::PartitionPtr& partition : all_partitions(*view)) {
      in_use.insert(partition->id.value());
      for (const metadata::SegmentInfo& segment : partition->segments) {
        if (segment.upload) in_use.insert(segment.upload->partition());
      }
    }
  }

  bool may_be_needed_later(const DataName& name) const {
    if (name.version >= version) return true;
    if (name.shared()) return name.version >= pinned_shared_from || shared.contains(name.key());
    const auto listed = recorded.find({name.partition, name.segment});
    return pinned.contains(name.partition) || (listed != recorded.end() && listed->second <= name.version);
  }

  // From the oldest kept checkpoint.
  metadata::Version version;
  std::set<Timeline> timelines;
  std::set<std::string> shared;
  std::map<std::string, std::vector<metadata::Upload>> uploads;                   // by folder
  std::map<std::pair<std::uint64_t, std::uint64_t>, metadata::Version> recorded;  // for each segment
  // From the view.
  std::set<std::uint64_t> pinned;
  metadata::Version pinned_shared_from = UINT64_MAX;
  std::set<std::uint64_t> in_use;  // partitions, and those from which they were restored
  UnseenUploads unseen;
};

class Sweep {
 public:
  Sweep(const Context& context, DeletedSince& deleted)
      : context_(context),
        deleted_(deleted),
        view_(context.metadata.view()),
        timeline_(view_->backup().state.timeline()) {}

  io::Flow<Status> run() {
    if (metadata::deletion_needs_consent(*view_)) co_return Status();
    WALRUS_CO_TRY(co_await look_for_holds());
    const Result<bool> has_checkpoint = co_await expire();
    if (!has_checkpoint && is_damage(has_checkpoint.error())) {
      (void)co_await expect_all_uploads(context_, io::TimePoint::max());  // a damaged checkpoint must not hide more
    }
    if (!has_checkpoint || !*has_checkpoint) co_return has_checkpoint ? Status() : fail(has_checkpoint.error());
    WALRUS_CO_TRY(co_await look_for_holds());  // again: a restore may use a checkpoint that has just expired
    WALRUS_CO_TRY(co_await remove_expired_notes());
    needs_ = co_await context_.bucket.compute(
        [oldest = std::move(oldest_), view = view_] { return std::make_unique<Needs>(oldest.state(), view); });
    const Status swept = co_await sweep_data();
    co_await context_.bucket.compute([needs = std::move(needs_)]() mutable { return !std::exchange(needs, {}); });
    co_return swept;
  }

 private:
  io::Flow<Status> look_for_holds() {
    WALRUS_CO_ASSIGN(const auto holds, co_await context_.bucket.list(holds_of(timeline_)));
    held_ = !holds.empty();
    co_return Status();
  }

  io::Flow<Status> remove_expired_notes() {
    WALRUS_CO_ASSIGN(const auto notes, co_await list_damage_notes(context_.bucket, timeline_));
    if (notes.empty() || held_) co_return Status();
    const std::vector<bool> needed = needs_noted_objects(oldest_.state(), notes);
    std::vector<std::string> keys;
    for (std::size_t i = 0; i < notes.size(); ++i) {
      if (!needed[i] && notes[i].last < oldest_.state().version()) keys.push_back(notes[i].key());
    }
    co_return co_await remove(std::move(keys));
  }

  /// Keeps the newest complete checkpoint that is older than the window, so that every time within it can be restored.
  /// Under a hold none expires: the other cluster may have no checkpoint of its own yet. Nor while records are lost:
  /// an earlier checkpoint may have them in other objects.
  io::Flow<Result<bool>> expire() {
    const auto keep_ms = static_cast<std::uint64_t>(context_.options.keep / std::chrono::milliseconds(1));
    WALRUS_CO_ASSIGN(auto keys, co_await context_.bucket.list(checkpoints_of(timeline_)));
    const bool may_expire = !held_ && metadata::all_lost_records(*view_).empty();
    std::optional<CheckpointName> oldest;
    std::vector<CheckpointName> names;
    for (const std::string& key : keys) {
      const auto name = CheckpointName::parse(key);
      if (!name || name->version < view_->backup().state.kept_from()) continue;
      names.push_back(*name);
      const bool is_old = name->passed_ms + keep_ms <= view_->backup().state.passed_ms();
      if (!oldest || (name->complete && is_old && may_expire)) oldest = name;
    }
    WALRUS_CO_TRY(co_await expect_own_checkpoints(context_, timeline_, names));
    if (!oldest) co_return false;
    has_later_complete_ = std::ranges::any_of(
        names, [&](const CheckpointName& name) { return name.complete && name.version > oldest->version; });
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

  /// A full bucket takes no claim until a sweep has made room. But each of its checkpoints followed a confirmed claim,
  /// so an object that one of them proves dead is dead to whoever continues the timeline.
  io::Flow<Status> claim(metadata::Version expired) {
    const metadata::BackupState& before = view_->backup().state;
    if (!metadata::claim_is_stuck(before)) co_return co_await claim_timeline(context_, timeline_, expired);
    WALRUS_CO_TRY(co_await expect_own_claims(context_, timeline_));
    // Otherwise the listed checkpoints may include one that no rival has had the time to notice.
    if (context_.metadata.view()->backup().state.confirmed() == before.confirmed()) co_return Status();
    co_return fail(ErrorCode::kConflict);
  }

  io::Flow<Status> sweep_data() {
    WALRUS_CO_TRY(co_await list_folders(context_.bucket, timeline_, std::bind_front(&Sweep::sweep_folder, this)));
    WALRUS_CO_TRY(co_await remove(std::move(dead_)));
    deleted_ = std::move(still_deleted_);
    if (!held_ && oldest_is_complete_) WALRUS_CO_TRY(co_await release_holds());
    const Status judged = co_await needs_->unseen.judge(context_);
    // Where the metadata records lost records, they are a finding of their own.
    const bool is_recorded = !judged && judged.error().code == ErrorCode::kRefused &&
                             !metadata::all_lost_records(*context_.metadata.view()).empty();
    co_return judged || is_recorded || judged.error().code == ErrorCode::kConflict ? Status() : judged;
  }

  io::Flow<Status> sweep_folder(std::string folder, FolderListing listing) {
    WALRUS_CO_TRY(co_await needs_->unseen.tick_off(context_.bucket, folder, listing));
    if (held_) co_return Status();
    std::vector<std::string> keys(std::views::keys(listing).begin(), std::views::keys(listing).end());
    if (!is_long_deleted(*DataName::parse(keys.front()))) co_await keep_needed(folder, keys);
    dead_.insert(dead_.end(), keys.begin(), keys.end());
    if (dead_.size() < kDeadKeysAtOnce) co_return Status();
    co_return co_await remove(std::exchange(dead_, {}));
  }

  /// Leaves only dead keys in the list. A folder with just as many objects as its upload costs no request.
  io::Flow<> keep_needed(const std::string& folder, std::vector<std::string>& keys) {
    const std::size_t count = keys.size();
    std::erase_if(keys, [this](const std::string& key) { return needs_->may_be_needed_later(*DataName::parse(key)); });
    for (const metadata::Upload& upload : needs_->uploads[folder]) {
      if (keys.empty() || count <= own_objects(upload)) co_return keys.clear();
      const auto index = co_await download_index(context_.bucket, upload);
      if (!index) co_return keys.clear();  // without the index no key is proved dead
      std::erase_if(keys, [needed = index->keys(upload)](const std::string& key) { return needed.contains(key); });
    }
  }

  /// Whether the object's partition has been deleted for the whole window (see sweep.h). The partition existed at the
  /// object's version, and its id is never reused.
  bool is_long_deleted(const DataName& name) {
    if (!metadata::claim_is_stuck(view_->backup().state) || has_later_complete_ || name.shared() ||
        name.version > view_->version() || needs_->in_use.contains(name.partition) ||
        needs_->pinned.contains(name.partition)) {
      return false;
    }
    const io::TimePoint since = deleted_.try_emplace(name.partition, context_.clock->now()).first->second;
    still_deleted_[name.partition] = since;
    return began_ - since >= context_.options.keep;
  }

  io::Flow<Status> release_holds() {
    if (!needs_->pinned.empty()) co_return Status();
    for (const Timeline each : view_->backup().state.ancestors()) {
      if (!needs_->timelines.contains(each)) {
        WALRUS_CO_TRY(co_await context_.bucket.remove({hold_key(each, timeline_)}));
      }
    }
    co_return Status();
  }

  io::Flow<Status> remove(std::vector<std::string> keys) {
    const std::size_t count = keys.size();
    WALRUS_CO_TRY(co_await context_.bucket.remove(std::move(keys)));
    context_.counters.deleted_objects += count;
    co_return Status();
  }

  const Context& context_;
  DeletedSince& deleted_;
  DeletedSince still_deleted_;
  const io::TimePoint began_ = context_.clock->now();
  metadata::ViewPtr view_;
  const Timeline timeline_;
  metadata::StoredCheckpoint oldest_;
  bool oldest_is_complete_ = false;
  bool has_later_complete_ = false;
  bool held_ = false;
  std::unique_ptr<Needs> needs_;
  std::vector<std::string> dead_;
};

}  // namespace

io::Flow<Status> sweep(const Context& context, DeletedSince& deleted) {
  Sweep one(context, deleted);
  co_return co_await one.run();
}

}  // namespace walrus::backup
