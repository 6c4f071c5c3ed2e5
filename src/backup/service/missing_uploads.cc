#include "backup/service/missing_uploads.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "backup/format/upload_index.h"
#include "base/log.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxNamedPartitions = 5;

/// Of one view.
class UploadSearch {
 public:
  UploadSearch(const Context& context, io::TimePoint deadline)
      : context_(context), view_(context.metadata.view()), deadline_(deadline) {}

  io::Flow<Status> run() {
    std::set<Timeline> timelines;
    for (const metadata::PartitionPtr& partition : all_partitions(*view_)) {
      for (const metadata::SegmentInfo& segment : partition->segments) {
        if (!segment.upload) continue;
        if (segment.upload->objects() == 0) {
          if (segment.upload->recorded() < view_->backup().state.last_complete()) continue;
          co_return fail(ErrorCode::kConflict, "objects were missing, and are uploaded again");
        }
        unseen_.emplace(DataName::index_of(*segment.upload).folder(), Wanted{partition->id, &segment});
        timelines.insert(segment.upload->timeline());
      }
    }
    for (const Timeline timeline : timelines) WALRUS_CO_TRY(co_await search(timeline));
    co_return co_await judge();
  }

 private:
  struct Wanted {
    PartitionId partition;
    const metadata::SegmentInfo* segment;
  };

  io::Flow<Status> search(Timeline timeline) {
    object_store::Response page;
    std::string folder;
    std::set<std::string> keys;
    do {
      WALRUS_CO_TRY(in_time());
      WALRUS_CO_ASSIGN(page,
                       co_await context_.bucket.call(
                           {.kind = object_store::Request::Kind::kList, .key = data_of(timeline), .after = page.next}));
      for (const std::string& key : page.keys) {
        const auto name = DataName::parse(key);
        if (!name || name->key() != key) continue;
        if (name->folder() != folder) {
          WALRUS_CO_TRY(co_await tick_off(std::exchange(folder, name->folder()), std::exchange(keys, {})));
        }
        keys.insert(key);
      }
    } while (!page.next.empty());
    co_return co_await tick_off(folder, keys);
  }

  /// A folder with just as many objects as its upload costs no request.
  io::Flow<Status> tick_off(std::string folder, std::set<std::string> keys) {
    for (auto [at, end] = unseen_.equal_range(folder); at != end;) {
      const metadata::Upload& upload = *at->second.segment->upload;
      bool whole = keys.size() >= upload.objects() && keys.contains(DataName::index_of(upload).key());
      if (whole && keys.size() > upload.objects()) {
        WALRUS_CO_TRY(in_time());
        const auto index = co_await download_index(context_.bucket, upload);
        if (!index && index.error().code != ErrorCode::kNotFound && index.error().code != ErrorCode::kCorrupt) {
          co_return fail(index.error());
        }
        whole = index && std::ranges::includes(keys, index->keys(upload));
      }
      at = whole ? unseen_.erase(at) : std::next(at);
    }
    co_return Status();
  }

  Status in_time() const {
    if (context_.loop.now() < deadline_) return {};
    return fail(ErrorCode::kTimedOut, "its objects are not all listed yet; ask again, with a longer wait");
  }

  io::Flow<Status> judge() {
    const metadata::ViewPtr now = context_.metadata.view();
    std::map<std::pair<std::string, std::uint32_t>, Offset> gone;  // up to this end, by topic and partition
    Status outcome;
    for (const auto& [folder, wanted] : unseen_) {
      // The objects of an upload that was given up meanwhile may have been swept.
      const metadata::PartitionPtr partition = now->find_partition(wanted.partition);
      const metadata::SegmentInfo* const segment = partition ? partition->segments.find(wanted.segment->id) : nullptr;
      if (!segment || !segment->upload || segment->upload->recorded() != wanted.segment->upload->recorded()) continue;
      if (segment->remote()) {
        Offset& end = gone[{partition->topic->name, partition->index}];
        end = std::max(end, segment->end);
      } else {
        (void)co_await upload_again(context_, *now, *segment);  // or the next search does
        outcome = fail(ErrorCode::kConflict, "objects are missing in " + folder + ", and are uploaded again");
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
                               "Put the objects back, or trim or delete the topic",
                               fmt::join(names, ", ")));
  }

  const Context& context_;
  const metadata::ViewPtr view_;
  const io::TimePoint deadline_;
  std::multimap<std::string, Wanted> unseen_;  // by folder
};

}  // namespace

io::Flow<Status> upload_again(const Context& context, const metadata::View& view,
                              const metadata::SegmentInfo& segment) {
  metadata::ChangeBackup change;
  metadata::Upload& nothing = *change.mutable_upload();
  nothing.set_timeline(view.backup().state.timeline());
  nothing.set_partition(segment.upload->partition());
  nothing.set_segment(segment.id.value());
  nothing.set_version(view.version());
  nothing.set_end(segment.base.value());
  WALRUS_CO_TRY(co_await context.propose(change));
  log::warn("bucket: objects are missing in {}; the segment is uploaded again",
            DataName::index_of(*segment.upload).folder());
  co_return Status();
}

io::Flow<Status> expect_all_uploads(const Context& context, io::TimePoint deadline) {
  UploadSearch search(context, deadline);
  co_return co_await search.run();
}

}  // namespace walrus::backup
