// Finds the uploads whose objects a listing lacks, or shows with too few bytes, and has them repaired
// (upload_repair.h).
//
// Failure: call again. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "backup/format/layout.h"
#include "backup/service/context.h"

namespace walrus::backup {

/// The sizes of the objects of one folder, by key. Not empty.
using FolderListing = std::map<std::string, std::uint64_t>;

/// The uploads of a view whose objects no listing has shown yet.
class UnseenUploads {
 public:
  /// With `only`, just the uploads of that timeline. Walks all segments. Any thread.
  UnseenUploads(metadata::ViewPtr view, std::optional<Timeline> only);

  const std::set<Timeline>& timelines() const { return timelines_; }
  /// A segment is being uploaded again, and no checkpoint has waited for that yet.
  bool lacks_forgotten() const { return lacks_forgotten_; }
  /// Ticks off the uploads whose objects the folder has. That costs a request only for an upload that is not alone in
  /// its folder, or whose size differs.
  io::Flow<Status> tick_off(object_store::Bucket& bucket, std::string folder, const FolderListing& listing);
  /// Handles the uploads that were not ticked off. For the errors, see expect_all_uploads().
  io::Flow<Status> judge(const Context& context) const;

 private:
  struct Wanted {
    PartitionId partition;
    const metadata::SegmentInfo* segment;
  };

  metadata::ViewPtr view_;
  std::multimap<std::string, Wanted> unseen_;  // by folder, and by the key of a shared object
  std::set<Timeline> timelines_;
  bool lacks_forgotten_ = false;
};

/// Lists the data of a timeline, and awaits `visit(folder, listing)` for each folder. Leaves out foreign keys.
using VisitFolder = std::function<io::Flow<Status>(std::string folder, FolderListing listing)>;
io::Flow<Status> list_folders(object_store::Bucket& bucket, Timeline timeline, VisitFolder visit);

/// Lists the objects of all uploads. kRefused, with the topic, if some are missing whose records no node has. kConflict
/// if others are missing, and are not uploaded again yet. kTimedOut after `deadline`.
io::Flow<Status> expect_all_uploads(const Context& context, io::TimePoint deadline);

}  // namespace walrus::backup
