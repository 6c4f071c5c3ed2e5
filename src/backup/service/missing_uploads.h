// Finds the segments whose objects the bucket has lost, and has them uploaded again where a node holds them.
//
// Failure: call again. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/format/layout.h"
#include "backup/service/context.h"

namespace walrus::backup {

/// The uploads of a view whose objects no listing has shown yet.
class UnseenUploads {
 public:
  /// With `only`, just the uploads of that timeline. Walks all segments. Any thread.
  UnseenUploads(metadata::ViewPtr view, std::optional<Timeline> only);

  const std::set<Timeline>& timelines() const { return timelines_; }
  /// A segment is being uploaded again, and no checkpoint has waited for that yet.
  bool lacks_forgotten() const { return lacks_forgotten_; }
  /// Ticks off the uploads of a folder by counting its listed objects. True if the count leaves some in doubt, so that
  /// only their indexes can show whether objects are missing.
  bool tick_off(const std::string& folder, const std::vector<std::string>& keys, bool trusts_count);
  /// Ticks off the uploads of a folder whose indexes name only listed objects.
  io::Flow<Status> tick_off_by_index(object_store::Bucket& bucket, std::string folder, std::vector<std::string> keys);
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

/// Lists the data of a timeline, and awaits `visit(folder, keys)` for each folder. Leaves out foreign keys.
using VisitFolder = std::function<io::Flow<Status>(std::string folder, std::vector<std::string> keys)>;
io::Flow<Status> list_folders(object_store::Bucket& bucket, Timeline timeline, VisitFolder visit);

/// Lists the objects of all uploads. kRefused, with the topic, if some are missing whose records no node has. kConflict
/// if others are missing: those are uploaded again. kTimedOut after `deadline`.
io::Flow<Status> expect_all_uploads(const Context& context, io::TimePoint deadline);

}  // namespace walrus::backup
