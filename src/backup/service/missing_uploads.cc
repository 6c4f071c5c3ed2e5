#include "backup/service/missing_uploads.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "backup/format/upload_index.h"
#include "base/log.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxNamedPartitions = 5;

/// Makes the cluster forget the upload, as `view` has it, of a segment that a node holds.
io::Flow<Status> upload_again(const Context& context, const metadata::View& view, PartitionId partition,
                              const metadata::SegmentInfo& segment) {
  metadata::ChangeBackup change;
  metadata::Upload& nothing = *change.mutable_upload();
  nothing.set_timeline(view.backup().state.timeline());
  nothing.set_partition(partition.value());
  nothing.set_segment(segment.id.value());
  nothing.set_version(view.version());
  nothing.set_end(segment.base.value());
  WALRUS_CO_TRY(co_await context.propose(change));
  log::warn("bucket: objects are missing in {}; the segment is uploaded again", DataName::folder_of(*segment.upload));
  co_return Status();
}

}  // namespace

UnseenUploads::UnseenUploads(metadata::ViewPtr view, std::optional<Timeline> only) : view_(std::move(view)) {
  for (const metadata::PartitionPtr& partition : all_partitions(*view_)) {
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (!segment.upload || (only && segment.upload->timeline() != *only)) continue;
      const metadata::Upload& upload = *segment.upload;
      if (upload.objects() == 0) {
        lacks_forgotten_ = lacks_forgotten_ || upload.recorded() >= view_->backup().state.last_complete();
        continue;
      }
      const Wanted wanted{partition->id, &segment};
      if (own_objects(upload) > 0) unseen_.emplace(DataName::folder_of(upload), wanted);
      if (upload.has_shared()) unseen_.emplace(DataName::index_of(upload).key(), wanted);
      timelines_.insert(upload.timeline());
    }
  }
}

bool UnseenUploads::tick_off(const std::string& folder, const std::vector<std::string>& keys, bool trusts_count) {
  if (DataName::parse(keys.front())->shared()) {
    for (const std::string& key : keys) unseen_.erase(key);
    return false;
  }
  bool in_doubt = false;
  for (auto [at, end] = unseen_.equal_range(folder); at != end;) {
    const metadata::Upload& upload = *at->second.segment->upload;
    const bool has_index = upload.has_shared() || std::ranges::count(keys, DataName::index_of(upload).key()) > 0;
    const bool may_be_whole = has_index && keys.size() >= own_objects(upload);
    const bool is_whole = may_be_whole && (trusts_count || keys.size() == own_objects(upload));
    in_doubt = in_doubt || (may_be_whole && !is_whole);
    at = is_whole ? unseen_.erase(at) : std::next(at);
  }
  return in_doubt;
}

io::Flow<Status> UnseenUploads::tick_off_by_index(object_store::Bucket& bucket, std::string folder,
                                                  std::vector<std::string> keys) {
  std::ranges::sort(keys);
  for (auto [at, end] = unseen_.equal_range(folder); at != end;) {
    const metadata::Upload& upload = *at->second.segment->upload;
    const auto index = co_await download_index(bucket, upload);
    if (!index && !is_damage(index.error())) co_return fail(index.error());
    const auto is_listed = [&](const std::string& key) {
      return !key.starts_with(folder) || std::ranges::binary_search(keys, key);
    };
    at = index && std::ranges::all_of(index->keys(upload), is_listed) ? unseen_.erase(at) : std::next(at);
  }
  co_return Status();
}

io::Flow<Status> UnseenUploads::judge(const Context& context) const {
  const metadata::ViewPtr now = context.metadata.view();
  std::map<std::pair<std::string, std::uint32_t>, Offset> gone;  // up to this end, by topic and partition
  Status outcome;
  for (const auto& [place, wanted] : unseen_) {
    // The objects of an upload that was given up meanwhile may have been swept.
    const metadata::PartitionPtr partition = now->find_partition(wanted.partition);
    const metadata::SegmentInfo* const segment = partition ? partition->segments.find(wanted.segment->id) : nullptr;
    if (!segment || !segment->upload || segment->upload->recorded() != wanted.segment->upload->recorded()) continue;
    if (segment->remote()) {
      Offset& end = gone[{partition->topic->name, partition->index}];
      end = std::max(end, segment->end);
    } else {
      (void)co_await upload_again(context, *now, partition->id, *segment);  // on failure the next search retries
      outcome = fail(ErrorCode::kConflict, "objects are missing in " + place + ", and are uploaded again");
    }
  }
  if (gone.empty()) co_return outcome;
  std::vector<std::string> names;
  for (const auto& [name, end] : gone | std::views::take(kMaxNamedPartitions)) {
    names.push_back(fmt::format("topic {} partition {} before offset {}", name.first, name.second, end));
  }
  if (gone.size() > names.size()) names.push_back(fmt::format("{} more partitions", gone.size() - names.size()));
  co_return fail(ErrorCode::kRefused,
                 fmt::format("the checkpoint lacks records that are gone from the bucket and that no node has: {}. "
                             "Put the objects back, or trim or delete the topic. A trim deletes all records before "
                             "that offset. So first run `walrus-cli bucket check`: if it names an earlier checkpoint "
                             "without a fault, you can restore the records up to that one",
                             fmt::join(names, ", ")));
}

io::Flow<Status> list_folders(object_store::Bucket& bucket, Timeline timeline, VisitFolder visit) {
  object_store::Response page;
  std::string folder;
  std::vector<std::string> keys;
  do {
    WALRUS_CO_ASSIGN(page,
                     co_await bucket.call(
                         {.kind = object_store::Request::Kind::kList, .key = data_of(timeline), .after = page.next}));
    for (const std::string& key : page.keys) {
      const auto name = DataName::parse(key);
      if (!name || name->timeline != timeline) continue;
      if (name->folder() != folder && !keys.empty()) WALRUS_CO_TRY(co_await visit(folder, std::exchange(keys, {})));
      folder = name->folder();
      keys.push_back(key);
    }
  } while (!page.next.empty());
  co_return keys.empty() ? Status() : co_await visit(folder, std::move(keys));
}

io::Flow<Status> expect_all_uploads(const Context& context, io::TimePoint deadline) {
  UnseenUploads unseen =
      co_await context.bucket.compute([view = context.metadata.view()] { return UnseenUploads(view, std::nullopt); });
  if (unseen.lacks_forgotten()) co_return fail(ErrorCode::kConflict, "objects were missing, and are uploaded again");
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): this flow awaits every call of it
  const auto visit = [&](std::string folder, std::vector<std::string> keys) -> io::Flow<Status> {
    if (context.loop.now() >= deadline) {
      co_return fail(ErrorCode::kTimedOut, "its objects are not all listed yet; ask again, with a longer wait");
    }
    std::erase_if(keys, [](const std::string& key) { return key.ends_with(".new"); });
    if (keys.empty() || !unseen.tick_off(folder, keys, false)) co_return Status();
    co_return co_await unseen.tick_off_by_index(context.bucket, std::move(folder), std::move(keys));
  };
  for (const Timeline timeline : unseen.timelines()) {
    WALRUS_CO_TRY(co_await list_folders(context.bucket, timeline, std::ref(visit)));
  }
  co_return co_await unseen.judge(context);
}

}  // namespace walrus::backup
