#include "metadata/state/snapshot_reader.h"

#include <fmt/core.h>
#include <google/protobuf/arena.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/limits.h"
#include "metadata/state/access/access_changes.h"
#include "metadata/state/access/quota_table.h"
#include "metadata/state/consumer_groups/consumer_group_store.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/mirrors/mirror_table.h"
#include "metadata/state/nodes/node_table.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/topic_table.h"
#include "metadata/state/snapshot_writer.h"
#include "metadata/state/transactions/producer_table.h"
#include "metadata/state/transactions/transaction_index.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {
namespace {

constexpr std::size_t kParsedPartBytes = 256 * limits::kKiB;

std::unexpected<Error> not_a_message() { return fail(ErrorCode::kCorrupt, "snapshot: not a protobuf message"); }

/// Each part, and the rest, is a Snapshot with some of the fields.
struct SplitSnapshot {
  std::map<int, std::vector<std::string_view>> parts = {{Snapshot::kTopicsFieldNumber, {}},
                                                        {Snapshot::kConsumerGroupsFieldNumber, {}},
                                                        {Snapshot::kTransactionalIdsFieldNumber, {}}};
  std::string rest = {};
};

Result<SplitSnapshot> split_snapshot(std::string_view bytes) {
  using google::protobuf::internal::WireFormatLite;
  if (bytes.size() > limits::kMaxRaftSnapshotBytes) return not_a_message();
  SplitSnapshot split;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                               static_cast<int>(bytes.size()));
  for (std::size_t begin = 0; begin < bytes.size();) {
    const std::uint32_t tag = input.ReadTag();
    if (!WireFormatLite::SkipField(&input, tag)) return not_a_message();
    const std::string_view field = bytes.substr(begin, static_cast<std::size_t>(input.CurrentPosition()) - begin);
    begin += field.size();
    const auto table = split.parts.find(WireFormatLite::GetTagFieldNumber(tag));
    if (table == split.parts.end()) {
      split.rest += field;
    } else if (auto& parts = table->second;
               !parts.empty() && parts.back().end() == field.begin() && parts.back().size() < kParsedPartBytes) {
      parts.back() = {parts.back().begin(), field.end()};
    } else {
      parts.push_back(field);
    }
  }
  return split;
}

Status restore_parts(const std::vector<std::string_view>& parts, Status (*restore)(Draft&, const Snapshot&),
                     Draft& to) {
  for (const std::string_view bytes : parts) {
    google::protobuf::Arena arena;
    Snapshot& part = *google::protobuf::Arena::CreateMessage<Snapshot>(&arena);
    if (!part.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return not_a_message();
    WALRUS_TRY(restore(to, part));
    to.publish();  // otherwise the draft would track every restored entry as an unshared part
  }
  return {};
}

}  // namespace

Status read_snapshot(std::string_view bytes, Draft& to) {
  WALRUS_ASSIGN(SplitSnapshot split, split_snapshot(bytes));
  Snapshot from;
  if (!from.ParseFromString(split.rest)) return not_a_message();
  if (from.format() != kSnapshotFormat) {
    return fail(ErrorCode::kUnsupported, fmt::format("snapshot: format {}", from.format()));
  }
  if (from.level() > to.known_level) {
    return fail(ErrorCode::kUnsupported, "snapshot: " + newer_program_needed(from.level(), to.known_level));
  }
  to.set_level(std::max(1U, from.level()));
  to.set_budget_since(from.budget_since());
  to.set_producer_snapshots_since(from.producer_snapshots_since());
  to.set_cluster_secret(from.cluster_secret());
  to.set_version(from.version());
  to.set_cluster_id(uuid_from_bytes(from.cluster_id()));
  WALRUS_TRY(restore_nodes(to, from));
  if (from.has_backup()) to.backup_for_writing().state = from.backup();
  WALRUS_TRY(restore_cluster_defaults(to, from));
  WALRUS_TRY(restore_parts(split.parts[Snapshot::kTopicsFieldNumber], restore_topics, to));
  WALRUS_TRY(restore_topics(to, from));  // the deleted partitions
  restore_former_topics(to, from);
  WALRUS_TRY(restore_mirrors(to, from));
  WALRUS_TRY(restore_producers(to, from));
  WALRUS_TRY(restore_parts(split.parts[Snapshot::kConsumerGroupsFieldNumber], restore_consumer_groups, to));
  WALRUS_TRY(restore_group_configs(to, from));
  WALRUS_TRY(restore_parts(split.parts[Snapshot::kTransactionalIdsFieldNumber], restore_transactions, to));
  WALRUS_TRY(restore_transactions(to, from));  // the aborted transactions
  WALRUS_TRY(restore_quotas(to, from));
  if (!from.has_access()) return {};
  WALRUS_ASSIGN(AccessPtr access, read_access(from.access()));
  to.set_access(std::move(access));
  return {};
}

}  // namespace walrus::metadata
