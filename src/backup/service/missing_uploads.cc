#include "backup/service/missing_uploads.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "backup/format/upload_check.h"
#include "backup/format/upload_index.h"
#include "backup/service/lost_uploads.h"
#include "backup/service/upload_repair.h"
#include "metadata/state/backup/lost_records.h"

namespace walrus::backup {
namespace {

bool is_listed(const Extent& extent, const FolderListing& listing) {
  const auto object = listing.find(extent.key);
  return object != listing.end() && object->second >= extent.position + extent.size;
}

/// The folder has just as many objects and bytes as the upload has written there.
bool adds_up(const metadata::Upload& upload, const FolderListing& listing) {
  std::uint64_t bytes = 0;
  for (const auto& [key, size] : listing) bytes += size;
  if (listing.size() != own_objects(upload)) return false;
  if (upload.has_shared()) return bytes + upload.shared().block_bytes() == upload.bytes();
  return bytes == upload.bytes() + upload.index_bytes() + upload.producers_bytes() &&
         is_listed(Extent::producers_of(upload), listing);
}

io::Flow<Result<bool>> has_own_objects(object_store::Bucket& bucket, const metadata::Upload& upload,
                                       const FolderListing& listing) {
  if (adds_up(upload, listing)) co_return true;
  if (!upload.has_shared() && !is_listed(Extent::producers_of(upload), listing)) co_return false;
  const auto index = co_await download_index(bucket, upload);
  if (!index) co_return is_fault_of_object(index.error()) ? Result<bool>(false) : fail(index.error());
  for (std::size_t i = 0; i < index->size(); ++i) {
    if ((*index)[i].number != 0 && !is_listed((*index)[i].extent(upload), listing)) co_return false;
  }
  co_return true;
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

io::Flow<Status> UnseenUploads::tick_off(object_store::Bucket& bucket, std::string folder,
                                         const FolderListing& listing) {
  if (DataName::parse(listing.begin()->first)->shared()) {
    for (const auto& [key, size] : listing) {
      for (auto [at, end] = unseen_.equal_range(key); at != end;) {
        at = is_listed(Extent::producers_of(*at->second.segment->upload), listing) ? unseen_.erase(at) : std::next(at);
      }
    }
    co_return Status();
  }
  for (auto [at, end] = unseen_.equal_range(folder); at != end;) {
    WALRUS_CO_ASSIGN(const bool is_whole, co_await has_own_objects(bucket, *at->second.segment->upload, listing));
    at = is_whole ? unseen_.erase(at) : std::next(at);
  }
  co_return Status();
}

io::Flow<Status> UnseenUploads::judge(const Context& context) const {
  std::map<PartitionId, metadata::LostRecords> lost;
  Status outcome;
  for (const auto& [place, wanted] : unseen_) {
    const metadata::LostRecords* const known = lost_records_of(*view_, *view_->find_partition(wanted.partition));
    if (known != nullptr && Offset(known->from()) <= wanted.segment->base &&
        wanted.segment->end <= Offset(known->to()) && wanted.segment->remote()) {
      lost.try_emplace(wanted.partition, *known);
      continue;
    }
    const auto verdict = co_await check_upload(context, wanted.partition, *wanted.segment);
    if (!verdict && verdict.error().code != ErrorCode::kConflict) co_return fail(verdict.error());
    if (verdict && verdict->is_whole()) continue;
    if (!verdict || verdict->kind == UploadVerdict::Kind::kGivenUp) {
      outcome = fail(ErrorCode::kConflict, "objects are missing in " + place + ", and are uploaded again");
      continue;
    }
    const auto [range, is_first] = lost.try_emplace(wanted.partition);
    range->second.set_partition(wanted.partition.value());
    range->second.set_from(std::min(is_first ? UINT64_MAX : range->second.from(), verdict->from.value()));
    range->second.set_to(std::max(range->second.to(), verdict->to.value()));
  }
  if (lost.empty()) co_return outcome;
  std::vector<metadata::LostRecords> ranges;
  ranges.reserve(lost.size());
  for (const auto& [partition, range] : lost) ranges.push_back(range);
  co_return fail(lost_records_error(*view_, ranges));
}

io::Flow<Status> list_folders(object_store::Bucket& bucket, Timeline timeline, VisitFolder visit) {
  object_store::Response page;
  std::string folder;
  FolderListing listing;
  do {
    WALRUS_CO_ASSIGN(page,
                     co_await bucket.call(
                         {.kind = object_store::Request::Kind::kList, .key = data_of(timeline), .after = page.next}));
    for (const std::string& key : page.keys) {
      const auto name = DataName::parse(key);
      if (!name || name->timeline != timeline) continue;
      if (name->folder() != folder && !listing.empty()) {
        WALRUS_CO_TRY(co_await visit(folder, std::exchange(listing, {})));
      }
      folder = name->folder();
      listing[key] = page.sizes[key];
    }
  } while (!page.next.empty());
  if (listing.empty()) co_return Status();
  co_return co_await visit(folder, std::move(listing));
}

io::Flow<Status> expect_all_uploads(const Context& context, io::TimePoint deadline) {
  UnseenUploads unseen =
      co_await context.bucket.compute([view = context.metadata.view()] { return UnseenUploads(view, std::nullopt); });
  if (unseen.lacks_forgotten()) co_return fail(ErrorCode::kConflict, "objects were missing, and are uploaded again");
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): this flow awaits every call of it
  const auto visit = [&](std::string folder, FolderListing listing) -> io::Flow<Status> {
    if (context.loop.now() >= deadline) {
      co_return fail(ErrorCode::kTimedOut, "its objects are not all listed yet; ask again, with a longer wait");
    }
    co_return co_await unseen.tick_off(context.bucket, std::move(folder), listing);
  };
  for (const Timeline timeline : unseen.timelines()) {
    WALRUS_CO_TRY(co_await list_folders(context.bucket, timeline, std::ref(visit)));
  }
  co_return co_await unseen.judge(context);
}

}  // namespace walrus::backup
