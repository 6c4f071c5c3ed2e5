#include "mirror/record_scan.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/rate_limit.h"
#include "metadata/state/uuid_bytes.h"
#include "mirror/batch_converter.h"
#include "mirror/pacer.h"
#include "mirror/record_reads.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kScanBytes = 2 * limits::kMiB;
constexpr std::size_t kMaxScanDigests = 100'000;
/// The limit on consecutive failures. Some are normal: leaders change on both sides, and retention moves the starts.
constexpr int kMaxScanFailures = 8;
constexpr auto kScanRetryDelay = std::chrono::seconds(1);
/// How often a scan is extended to the copy's new end. Compaction may have removed a record in favour of a newer one
/// that the copy got only after the scan had begun.
constexpr int kMaxScanExtensions = 3;

class RecordScan {
 public:
  RecordScan(Context& context, Source& source, metadata::PartitionPtr partition)
      : context_(context),
        source_(source),
        partition_(std::move(partition)),
        name_(name_at_source(*partition_)),
        rate_(source.config().bytes_per_second()) {}

  io::Flow<Status> run() {
    for (int extensions = 0;; ++extensions) {
      WALRUS_CO_TRY(follow_view());
      if (extensions > 0 && next_ >= Offset(progress_->end())) co_return Status();
      WALRUS_CO_TRY(co_await scan_to(Offset(progress_->end())));
      if (comparison_.difference() || !comparison_.unreplaced() || extensions == kMaxScanExtensions) co_return Status();
      co_await io::delay(context_.loop, 2 * report_interval_);
    }
  }
  const RecordComparison& comparison() const { return comparison_; }

 private:
  Status follow_view() {
    const metadata::ViewPtr view = context_.metadata.view();
    metadata::PartitionPtr now = view->find_partition(partition_->id);
    progress_ = now ? metadata::find_progress(*view, *now) : nullptr;
    if (!progress_) return fail(ErrorCode::kUnavailable, "it is no longer mirrored");
    partition_ = std::move(now);
    report_interval_ = metadata::find_mirror(*view, partition_->topic->mirror)->report_interval();
    next_ = std::max(next_, partition_->start());
    return {};
  }

  io::Flow<Status> scan_to(Offset end) {
    Offset failed_at = next_;
    for (int failures = 0;; ++failures) {
      Status scanned = co_await find_leader();
      while (scanned && next_ < end && !comparison_.difference()) scanned = co_await compare_one_fetch(end);
      if (std::exchange(failed_at, next_) != next_) failures = 0;
      if (scanned || failures == kMaxScanFailures) co_return scanned;
      source_.change_broker();
      co_await io::delay(context_.loop, kScanRetryDelay);
    }
  }

  /// Also advances next_ to the later of the two sides' start offsets.
  io::Flow<Status> find_leader() {
    WALRUS_CO_TRY(follow_view());
    WALRUS_CO_ASSIGN(const SourceTopics topics, co_await source_.describe(std::vector{name_.first}));
    const auto topic = topics.find(name_.first);
    leader_ = topic == topics.end() ? nullptr : source_.leader_of(topic->second, partition_->index);
    if (leader_ == nullptr) co_return fail(ErrorCode::kUnavailable, "it has no leader at the source");
    leader_epoch_ = topic->second.partitions[partition_->index].leader_epoch;
    kafka::ListOffsetsRequest request;
    add_partition(request.topics, name_.first, {name_.second, leader_epoch_, kafka::ListOffsetsRequest::kEarliest});
    WALRUS_CO_ASSIGN(const SourceOffsets starts, co_await list_offsets(*leader_, request));
    if (!starts.contains(name_)) co_return fail(ErrorCode::kUnavailable, "the source does not tell where it starts");
    next_ = std::max(next_, starts.at(name_));
    co_return Status();
  }

  io::Flow<Status> compare_one_fetch(Offset end) {
    WALRUS_CO_ASSIGN(const Digests at_source, co_await read_source(end));
    end = std::min(end, at_source.end);
    while (next_ < end && !comparison_.difference()) {
      WALRUS_CO_ASSIGN(const Digests in_copy, co_await read_copy());
      const Offset first = std::exchange(next_, std::min(end, in_copy.end));
      comparison_.add(at_source, in_copy, first, next_);
    }
    co_return Status();
  }

  /// If the source throttles the request, the result may be empty and end at next_.
  io::Flow<Result<Digests>> read_source(Offset enough) {
    kafka::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = kScanBytes, .isolation = 1};
    add_partition(request.topics, name_.first,
                  {.index = name_.second,
                   .leader_epoch = leader_epoch_,
                   .offset = static_cast<std::int64_t>(next_.value()),
                   .max_bytes = kScanBytes},
                  metadata::uuid_from_bytes(progress_->source_topic_id()));
    WALRUS_CO_ASSIGN(const auto response, co_await fetch_from(*leader_, request));
    if (response.throttle_ms > 0) co_await io::delay(context_.loop, throttle_of(response));
    if (response.topics.empty() || response.topics[0].partitions.empty()) {
      if (response.throttle_ms > 0) co_return Digests{.end = next_};
      co_return fail(ErrorCode::kUnavailable, "the source's response leaves it out");
    }
    const kafka::FetchResponse::Partition& fetched = response.topics[0].partitions[0];
    if (fetched.error != kafka::KafkaError::kNone) {
      co_return fail(ErrorCode::kUnavailable, "the source answers " + name_of(fetched.error));
    }
    if (offset_of(fetched.start_offset) > next_) {
      co_return fail(ErrorCode::kUnavailable, "the source's start has moved");
    }
    const io::Duration pause = rate_.charge(total_size(fetched.records.batches), context_.loop.now());
    if (pause > io::Duration()) co_await io::delay(context_.loop, pause);
    WALRUS_CO_ASSIGN(Digests digests, co_await digests_at_source(context_.loop, fetched, next_, enough));
    digests.is_compacted |= partition_->topic->options.compacted;
    if (digests.end > next_) co_return digests;
    const bool has_cleaned_tail = may_have_cleaned_tail(source_.cluster_id(), digests.is_compacted);
    if (has_cleaned_tail && offset_of(fetched.last_stable_offset) >= enough) {
      co_return Digests{.end = enough, .is_compacted = true};
    }
    co_return fail(ErrorCode::kUnavailable, fmt::format("the source sends nothing from offset {} on", next_));
  }

  io::Flow<Result<Digests>> read_copy() {
    std::vector<CopyRead> reads{
        {.partition = partition_->name, .from = next_, .max_bytes = kScanBytes, .id = partition_->id}};
    auto parts = co_await read_copies(context_, std::move(reads));
    WALRUS_CO_ASSIGN(const auto part, std::move(parts.front()));
    Digests digests{.end = next_,
                    .is_compacted = partition_->topic->options.compacted || !partition_->segments.cleaned().empty()};
    for (const SharedBytes& batch : part.batches) {
      if (digests.records.size() >= kMaxScanDigests) break;
      WALRUS_CO_ASSIGN(const std::size_t bytes, digests.add(batch));
      if (pacer_.should_yield(bytes)) co_await pacer_.next_turn();
    }
    if (digests.end == next_) {
      co_return fail(ErrorCode::kUnavailable, fmt::format("offset {} cannot be read here", next_));
    }
    co_return digests;
  }

  Context& context_;
  Source& source_;
  metadata::PartitionPtr partition_;
  const SourcePartition name_;
  metadata::MirrorProgressPtr progress_;
  io::Duration report_interval_{};
  SourceConnection* leader_ = nullptr;
  std::int32_t leader_epoch_ = -1;
  io::RateLimit rate_;
  Pacer pacer_{context_.loop};
  Offset next_;
  RecordComparison comparison_;
};

}  // namespace

io::Flow<std::uint64_t> compare_all_records(Context& context, Source& source, PartitionId id, Notices& notices) {
  const metadata::PartitionPtr partition = context.metadata.view()->find_partition(id);
  if (!partition) {
    notices.add_problem("a topic was deleted during the comparison");
    co_return std::uint64_t{0};
  }
  RecordScan scan(context, source, partition);
  const Status scanned = co_await scan.run();
  const RecordComparison& comparison = scan.comparison();
  const auto about = [&](std::string_view text) { return fmt::format("partition {}: {}", partition->index, text); };
  const std::string& topic = partition->topic->name;
  if (!scanned) {
    notices.add_problem(about("its records cannot be compared: " + reason_of(scanned.error())), topic);
  } else if (const auto difference = comparison.difference() ? comparison.difference() : comparison.unreplaced()) {
    notices.add_problem(about(*difference), topic);
  } else if (comparison.has_overflowed()) {
    notices.add_warning(about("one side has compacted too many keys to compare the newest value of each"), topic);
  }
  co_return comparison.equal_records();
}

}  // namespace walrus::mirror
