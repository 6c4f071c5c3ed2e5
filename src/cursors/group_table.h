// The groups of one partition at the leader of its open segment. A Group object is made when a client first uses the
// group here; until then the position in the metadata is its current one. Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "cursors/group.h"
#include "metadata/metadata_client.h"
#include "metadata/state/view.h"

namespace walrus::cursors {

class GroupTable {
 public:
  /// `metadata` outlives the table.
  GroupTable(GroupContext context, metadata::MetadataClient& metadata);
  ~GroupTable() { end(); }
  GroupTable(const GroupTable&) = delete;
  GroupTable& operator=(const GroupTable&) = delete;

  /// Executes a call; see Group. kInvalidArgument when the partition would have more than limits::kMaxGroups,
  /// kMetadataFull for a new group at the budget.
  void execute(const GroupCall& call, GroupDone done);
  /// The group of GET.
  Group& shared() const { return *shared_; }
  /// The work queues that have records on lease, each with the number of those records.
  std::map<std::string, std::uint64_t> leases() const;
  /// A work queue cannot move its dead letters.
  bool holds_dead_letters() const;

  /// The high watermark has moved.
  void wake();
  /// Records before `start` were deleted.
  void on_trim(Offset start);
  /// To be called from time to time; see GroupCursor. It also unloads the queues of share groups that are unused or
  /// have expired, since nothing limits their number.
  void drop_idle();
  /// Unloads the mirrored groups. A mirror may have moved them in the metadata, so their next use reads them from
  /// there.
  void drop_mirrored();
  /// For a roll or a clean stop: freezes the groups, and has their leases handed over.
  void freeze();
  // See Group.
  void end();
  void fail_waiters();
  /// A group has changed, and Raft does not know it yet. GET's position does not count: a roll's proposal carries it.
  bool unwritten() const;

 private:
  std::shared_ptr<const GroupContext> completed(GroupContext context);
  /// Whether the call goes to a consumer group. Unloads a cursor that such a group has taken over.
  bool means_kafka_group(const metadata::View& view, const metadata::PartitionInfo& partition, const GroupCall& call);
  bool exists(const std::string& name) const;
  /// A new group starts where its share group says, or at the first record.
  Result<std::shared_ptr<Group>> find_or_open(const GroupCall& call);
  std::shared_ptr<Group> open(const std::string& name, const metadata::GroupInfo& stored);
  /// Whether there is room for a new group. Groups that are not yet in the metadata count, too.
  Status admit(const std::string& name, bool is_shared, const metadata::Groups& stored);
  GroupList list() const;
  void arm(io::TimePoint first);
  void expire();

  const std::shared_ptr<const GroupContext> context_;
  metadata::MetadataClient& metadata_;
  std::map<std::string, std::shared_ptr<Group>, std::less<>> groups_;
  std::shared_ptr<Group> shared_;
  io::Timer expiry_;
  io::TimePoint expiry_at_;
  bool any_parked_ = false;  // if false, no group has a parked read
  bool frozen_ = false;
};

}  // namespace walrus::cursors
