#include "tests/sim/workloads/stranded_topic.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "backup/format/catalog.h"
#include "metadata/state/partitions/cleaning.h"
#include "tests/sim/bucket_checks.h"
#include "tests/sim/text_client.h"
#include "tests/sim/topic_scan.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

const std::string kStrandedTopic = "stranded";
constexpr std::size_t kCheckpointedRecords = 5;

std::optional<backup::CheckpointName> find_fallback(const SimCluster& cluster, PartitionId partition) {
  const auto falls_back = [partition](const auto& range) {
    return range.partition() == partition.value() && range.has_earlier();
  };
  for (const backup::CheckpointName& name : kept_checkpoints(cluster)) {
    if (name.complete) continue;
    const auto checkpoint = backup::decode_checkpoint(cluster.bucket()->objects.at(name.key()).view());
    if (checkpoint && std::ranges::any_of(checkpoint->ranges(), falls_back)) return name;
  }
  return std::nullopt;
}

}  // namespace

std::string StrandedTopic::request(const std::string& text) {
  const std::string reply = ask(cluster_, cluster_.up().front(), text);
  return reply.starts_with("OK") ? "" : fmt::format("L1: {} gets {}", text, reply);
}

std::string StrandedTopic::write_checkpointed_records() {
  std::string wrong = request(fmt::format(
      "REGISTER {} replicas=1 segment_entries=2 cleanup.policy=compact min.cleanable.dirty.ratio=0", kStrandedTopic));
  for (std::size_t number = 0; number < kCheckpointedRecords && wrong.empty(); ++number) {
    wrong = request(fmt::format("PUT {} {}", kStrandedTopic, number));
  }
  if (!wrong.empty()) return wrong;
  const auto uncleaned = [this] {
    const metadata::PartitionPtr partition = cluster_.newest_view()->find_partition(kStrandedTopic);
    return partition->cleaning->clean_end > Offset(0) ? "" : "L5: the stranded topic is not cleaned";
  };
  if (wrong = run_.until_none(uncleaned, 60s); !wrong.empty()) return wrong;
  const auto no_checkpoint = [this, since = cluster_.newest_view()->version()] {
    const auto has_all = [since](const backup::CheckpointName& name) { return name.complete && name.version > since; };
    return std::ranges::any_of(kept_checkpoints(cluster_), has_all) ? "" : "S4: no checkpoint is completed";
  };
  return run_.until_none(no_checkpoint, 60s);
}

Result<backup::CheckpointName> StrandedTopic::strand() {
  std::string wrong = write_checkpointed_records();
  if (wrong.empty()) wrong = request(fmt::format("PUT {} {}", kStrandedTopic, kCheckpointedRecords));
  if (!wrong.empty()) return fail(ErrorCode::kUnavailable, wrong);
  // Whether or not the record is written by now, the next checkpoint cannot learn where the open segment ends.
  const metadata::PartitionPtr partition = cluster_.newest_view()->find_partition(kStrandedTopic);
  holder_ = partition->last().leader;
  cluster_.kill_process(holder_);
  const auto no_fallback = [&] { return find_fallback(cluster_, partition->id) ? "" : "S4: no checkpoint falls back"; };
  if (wrong = run_.until_none(no_fallback, 120s); !wrong.empty()) return fail(ErrorCode::kUnavailable, wrong);
  return *find_fallback(cluster_, partition->id);
}

std::string StrandedTopic::recover() {
  cluster_.restart(holder_);
  const auto is_back = [this] { return cluster_.node(holder_)->ready() && cluster_.newest_view()->is_up(holder_); };
  return cluster_.world().run_until(is_back, 30s) ? "" : "L1: the node of the stranded topic does not come back";
}

std::string StrandedTopic::check_restored(SimCluster& restored) const {
  const Result<TopicScan> scan = scan_topic(restored, kStrandedTopic);
  if (!scan) return "B1: " + scan.error().message();
  for (const auto& [offset, record] : scan->records) {
    if (record.value != std::to_string(offset.value())) return "B1: the stranded topic has a record of nobody";
  }
  if (scan->records.size() >= kCheckpointedRecords) return {};
  return fmt::format("B1: the stranded topic is restored with {} records", scan->records.size());
}

}  // namespace walrus::sim
