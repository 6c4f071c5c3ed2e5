// Finds the groups that have members in the metadata, so that their coordinator opens them without waiting for a
// request. Sessions run only in an open group: a member that is gone would otherwise keep its partitions for a whole
// session after its successor has asked for them.
//
// All groups are visited soon after a node has come or gone, or this node has lost or regained contact
// with a Raft leader. Otherwise each is visited about once a minute. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::consumer_groups {

class GroupScan {
 public:
  /// Keeps `until_open` while it is opening the group. The scan pauses while many are kept.
  using Visit = std::function<void(const std::string& group, const std::shared_ptr<void>& until_open)>;

  /// The references must outlive the object.
  GroupScan(io::Loop& loop, const metadata::MetadataClient& metadata, Visit visit)
      : loop_(loop), metadata_(metadata), visit_(std::move(visit)) {}

  /// To be called once a second.
  void tick();
  /// For how long no coordinator has heard the members, if the group is opened just after an outage. Otherwise zero.
  io::Duration silence_of(const metadata::ConsumerGroup& group) const;

 private:
  /// The nodes that are up, and whether each takes groups over. Empty without contact.
  using Candidates = std::vector<std::pair<NodeId, bool>>;

  Candidates candidates() const;
  void visit_stripes();

  io::Loop& loop_;
  const metadata::MetadataClient& metadata_;
  const Visit visit_;
  const std::shared_ptr<void> until_open_ = std::make_shared<bool>();
  Candidates candidates_;
  std::size_t ticks_without_contact_ = 0;
  int full_scans_left_ = 0;
  std::size_t stripes_left_ = 0;
  std::size_t next_stripe_ = 0;
  io::Timer pause_;
};

}  // namespace walrus::consumer_groups
