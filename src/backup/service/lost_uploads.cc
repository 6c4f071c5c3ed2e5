#include "backup/service/lost_uploads.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "backup/format/damage_notes.h"
#include "backup/service/read_back.h"
#include "backup/service/upload_repair.h"
#include "base/log.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxNamedPartitions = 5;

/// Removes the segment's latest note. An earlier one is about an upload that was given up.
io::Flow<Status> remove_damage_note(const Context& context, const metadata::Upload& upload,
                                    std::optional<std::vector<DamageNote>>& notes) {
  const metadata::ViewPtr view = context.metadata.view();
  if (!may_write_objects(context, *view)) co_return Status();
  if (!notes) {
    WALRUS_CO_ASSIGN(notes, co_await list_damage_notes(context.bucket, view->backup().state.timeline()));
  }
  std::vector<std::string> keys;
  std::uint64_t latest = 0;
  for (const DamageNote& note : *notes) {
    if (note.partition != upload.partition() || note.segment != upload.segment() || note.last < latest) continue;
    if (std::exchange(latest, note.last) < note.last) keys.clear();
    keys.push_back(note.key());
  }
  co_return co_await context.bucket.remove(std::move(keys));
}

/// The first offset of the range that still cannot be read, or its end.
io::Flow<Result<Offset>> first_lost_offset(const Context& context, const metadata::PartitionInfo& partition,
                                           const metadata::LostRecords& lost) {
  const Offset to(lost.to());
  std::optional<std::vector<DamageNote>> notes;
  for (Offset from = std::max(Offset(lost.from()), partition.start()); from < to;) {
    const metadata::SegmentInfo* const segment = partition.segment_at(from);
    if (segment == nullptr || !segment->sealed()) break;
    if (segment->remote()) {
      WALRUS_CO_ASSIGN(const auto damage, co_await find_damage(context, *segment, from, segment->end));
      if (damage && damage->from < damage->to) co_return std::max(from, damage->from);
    }
    if (segment->upload && partition.start() <= std::max(segment->base, Offset(lost.from()))) {
      WALRUS_CO_TRY(co_await remove_damage_note(context, *segment->upload, notes));
    }
    from = segment->end;
  }
  co_return to;
}

}  // namespace

io::Flow<Status> recheck_lost_records(const Context& context) {
  const metadata::ViewPtr view = context.metadata.view();
  for (const metadata::LostRecords& lost : view->backup().state.lost()) {
    const metadata::PartitionPtr partition = view->find_partition(PartitionId(lost.partition()));
    Offset first(lost.to());
    if (partition) {
      WALRUS_CO_ASSIGN(first, co_await first_lost_offset(context, *partition, lost));
    }
    if (first == Offset(lost.from())) continue;
    metadata::ChangeBackup change;
    change.mutable_found()->set_partition(lost.partition());
    change.mutable_found()->set_before(first.value());
    change.mutable_found()->set_version(view->version());
    const auto found = co_await context.propose(change);
    if (!found && found.error().code != ErrorCode::kConflict) co_return fail(found.error());
    if (found && partition && first >= Offset(lost.to())) {
      log::info("bucket: all records that topic {} has now can be read", partition->name);
    }
  }
  co_return Status();
}

Error lost_records_error(const metadata::View& view, std::span<const metadata::LostRecords> lost) {
  std::vector<std::string> names;
  for (const metadata::LostRecords& each : lost.first(std::min(lost.size(), kMaxNamedPartitions))) {
    const metadata::PartitionPtr partition = view.find_partition(PartitionId(each.partition()));
    if (!partition) continue;
    names.push_back(fmt::format("topic {} partition {} from offset {} and before offset {}", partition->topic->name,
                                partition->index, std::max(Offset(each.from()), partition->start()), each.to()));
  }
  if (lost.size() > kMaxNamedPartitions) {
    names.push_back(fmt::format("{} more partitions", lost.size() - kMaxNamedPartitions));
  }
  return {ErrorCode::kRefused,
          fmt::format("the checkpoint lacks records that are gone from the bucket and that no node has: {}. Put the "
                      "objects back, or trim or delete the topic. A trim deletes all records before its offset. So "
                      "first run `walrus-cli bucket check`: it names the objects, and any earlier checkpoint without a "
                      "fault, from which you can restore the records up to its time",
                      fmt::join(names, ", "))};
}

}  // namespace walrus::backup
