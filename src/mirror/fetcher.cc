#include "mirror/fetcher.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "mirror/last_records.h"

namespace walrus::mirror {
namespace {

using kafka::KafkaError;
using namespace std::chrono_literals;

constexpr std::size_t kMinFetchBytes = 64 * limits::kKiB;
constexpr std::size_t kMaxFetchBytes = 2 * limits::kMiB;
constexpr std::size_t kMaxFetchPartitions = 2'000;
constexpr auto kLongWait = 500ms;
constexpr auto kShortWait = 5ms;
/// The cost of a Fetch grows with its partitions, so after a small response the next one waits this long for each.
constexpr auto kRestPerPartition = 50us;
constexpr int kMaxBusyStorePauses = 1'000;

}  // namespace

Fetcher::Fetcher(Context& context, const metadata::MirrorConfig& config, std::string address, Reporter& reporter,
                 Throttle throttle)
    : context_(context),
      connection_(context.loop, context.network, config, std::move(address)),
      reporter_(reporter),
      throttle_(std::move(throttle)),
      config_(config),
      fetch_bytes_(kMaxFetchBytes),
      sender_(std::make_shared<io::FlowSender>(context.admission, "a mirror")) {
  ++context_.fetchers;
}

void Fetcher::assign(std::vector<CopyPtr> copies) {
  copies_ = std::move(copies);
  std::ranges::sort(copies_, {}, &PartitionCopy::name);
  if (!running_.in_flight()) running_.start(run());
}

Fetcher::Part* Fetcher::Round::find(std::string_view topic, std::int32_t index) {
  const auto found = positions.find({topic, index});
  return found != positions.end() && parts[found->second].is_current() ? &parts[found->second] : nullptr;
}

io::Flow<> Fetcher::run() {
  for (;;) {
    io::Duration pause = kShortWait + kRestPerPartition * copies_.size();
    if (Round round = begin_round(); round.parts.empty()) {
      if (!round.others_wait) pause += 50ms;
    } else if (const auto throttled = co_await copy_records(round)) {
      pause = std::max({round.bytes < kMinFetchBytes ? pause : 0ns, *throttled, throttle_(round.bytes)});
    } else {
      for (const Part& part : round.parts) {
        if (part.is_current()) part.copy->retry(reason_of(throttled.error()));
      }
    }
    co_await io::delay(context_.loop, pause);
  }
}

/// A source fills its response in the order of the request, so the partitions take turns at its front.
Fetcher::Round Fetcher::begin_round() {
  Round round;
  std::vector<CopyPtr> order = copies_;
  std::ranges::rotate(order, std::ranges::upper_bound(order, last_served_, {}, &PartitionCopy::name));
  for (const CopyPtr& copy : order) {
    if (!copy->is_due()) continue;
    if (copy->begin_finding_end()) find_end(copy);
    const bool has_many_epochs = std::cmp_greater(copy->progress().epochs_size(), 2 * BatchConverter::kMaxEpochs);
    const bool is_full = copy->bytes_in_flight > (has_many_epochs ? 0 : kMaxFetchBytes) ||
                         *context_.bytes_in_flight > context_.max_bytes_in_flight;
    if (!copy->next() || is_full || round.parts.size() == kMaxFetchPartitions) {
      round.others_wait = true;
      continue;
    }
    round.positions[copy->name] = round.parts.size();
    round.parts.push_back({copy, copy->generation()});
    last_served_ = copy->name;
  }
  return round;
}

void Fetcher::find_end(const CopyPtr& copy) {
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(copy->id);
  if (!partition) return;
  context_.leaders.await_appended(
      *partition, [weak = std::weak_ptr(copy), generation = copy->generation()](const Result<Offset>& end) {
        if (const CopyPtr alive = weak.lock(); alive && alive->generation() == generation) alive->on_end(end);
      });
}

io::Flow<Status> Fetcher::check_epochs(Round& round) {
  kafka::OffsetForLeaderEpochRequest request;
  for (const Part& part : round.parts) {
    const PartitionCopy& copy = *part.copy;
    if (const auto last = copy.unchecked_epoch()) {
      add_partition(request.topics, copy.name.first, {copy.name.second, copy.leader_epoch(), last->epoch});
    }
  }
  if (request.topics.empty()) co_return Status();
  WALRUS_CO_ASSIGN(const auto response,
                   co_await connection_.call<kafka::OffsetForLeaderEpochResponse>(kOffsetForLeaderEpoch, request));
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      Part* const part = round.find(topic.name, partition.index);
      if (part != nullptr && part->copy->unchecked_epoch()) part->copy->on_epoch_end(partition);
    }
  }
  for (const Part& part : round.parts) {
    if (part.is_current() && part.copy->unchecked_epoch()) part.copy->retry("the source's response leaves it out");
  }
  co_return Status();
}

io::Flow<> Fetcher::check_last_records(Round& round) {
  const metadata::ViewPtr view = context_.metadata.view();
  std::vector<Part*> compared;
  std::vector<CopyEnd> ends;
  for (Part& part : round.parts) {
    if (!part.is_current()) continue;
    PartitionCopy& copy = *part.copy;
    copy.follow_connection(connection_.id());
    if (copy.is_compared()) continue;
    metadata::PartitionPtr partition = view->find_partition(copy.id);
    part.waits = !partition || copy.bytes_in_flight > 0;
    round.others_wait |= part.waits;
    if (part.waits) continue;
    compared.push_back(&part);
    ends.push_back({std::move(partition), copy.source_id, copy.leader_epoch(), *copy.next()});
  }
  if (ends.empty()) co_return;
  const std::vector<LastRecordMatch> outcomes = co_await compare_last_records(context_, connection_, ends);
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    if (compared[i]->is_current()) compared[i]->copy->on_compared(outcomes[i] ? Status() : fail(outcomes[i].error()));
  }
}

io::Flow<Result<kafka::FetchResponse>> Fetcher::fetch(Round& round) {
  std::size_t bytes = std::min(fetch_bytes_, context_.max_bytes_in_flight / context_.fetchers);
  if (config_.bytes_per_second() != 0) bytes = std::min<std::uint64_t>(bytes, config_.bytes_per_second() / 8);
  const auto max_bytes = static_cast<std::int32_t>(std::max(bytes, kMinFetchBytes));
  kafka::FetchRequest request{
      .max_wait_ms = static_cast<std::int32_t>((round.others_wait ? kShortWait : kLongWait).count()),
      .min_bytes = 1,
      .max_bytes = max_bytes,
      .isolation = 1};
  for (const Part& part : round.parts) {
    if (!part.is_current()) continue;
    const PartitionCopy& copy = *part.copy;
    add_partition(request.topics, copy.name.first,
                  {.index = copy.name.second,
                   .leader_epoch = copy.leader_epoch(),
                   .offset = static_cast<std::int64_t>(copy.next()->value()),
                   .max_bytes = max_bytes},
                  copy.source_id);
  }
  if (request.topics.empty()) co_return kafka::FetchResponse();
  round.asked_ms = context_.loop.wall_ms();
  auto response = co_await fetch_from(connection_, request);
  // On a slow link, a smaller response comes in time.
  const bool timed_out = !response && response.error().code == ErrorCode::kTimedOut;
  fetch_bytes_ = timed_out ? kMinFetchBytes : std::min(fetch_bytes_ + kMinFetchBytes, kMaxFetchBytes);
  co_return response;
}

io::Flow<Result<io::Duration>> Fetcher::copy_records(Round& round) {
  WALRUS_CO_TRY(co_await check_epochs(round));
  WALRUS_CO_TRY(co_await connection_.agree_on(kFetchByName));  // connects
  const std::uint64_t checked_connection = connection_.id();
  co_await check_last_records(round);
  if (was_throttled_) WALRUS_CO_TRY(co_await find_source_ends(round));
  WALRUS_CO_ASSIGN(kafka::FetchResponse response, co_await fetch(round));
  if (connection_.id() != checked_connection) co_return io::Duration();
  was_throttled_ = round.is_throttled = response.throttle_ms > 0;
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      round.bytes += total_size(partition.records.batches);
      Part* const part = round.find(topic.name, partition.index);
      if (part == nullptr || part->fetched != nullptr) continue;
      part->fetched = &partition;
      co_await convert(*part, round);
      partition.records = {};
    }
  }
  WALRUS_CO_TRY(co_await find_ranges(round));
  const auto is_ready = [this](const Part& part) { return part.batches.empty() || is_recorded(part); };
  if (!std::ranges::all_of(round.parts, is_ready)) co_await reporter_.flush();
  for (Part& part : round.parts) {
    if (!part.is_current()) continue;
    part.copy->note_throttle(round.is_throttled);
    if (part.fetched == nullptr && !round.is_throttled) part.copy->retry("the source's response leaves it out");
    if (!is_ready(part)) part.copy->retry("the source's leader epoch cannot be recorded: this cluster has no majority");
    if (!part.batches.empty()) last_served_ = part.copy->name;
    co_await append(part);
    if (!part.is_current() || part.fetched == nullptr || part.out_of_range) continue;
    part.copy->on_fetched(offset_of(part.fetched->start_offset), offset_of(part.fetched->high_watermark),
                          round.asked_ms);
  }
  co_return throttle_of(response);
}

io::Flow<> Fetcher::convert(Part& part, const Round& round) {
  const kafka::FetchResponse::Partition& fetched = *part.fetched;
  PartitionCopy& copy = *part.copy;
  part.out_of_range = fetched.error == KafkaError::kOffsetOutOfRange;
  if (part.out_of_range) co_return;
  if (fetched.error != KafkaError::kNone) co_return copy.retry("the source answers " + name_of(fetched.error));
  if (fetched.last_stable_offset < 0 || fetched.last_stable_offset > fetched.high_watermark) {
    co_return copy.retry_or_stop("the source names an impossible last stable offset");
  }
  copy.note_source_end(offset_of(fetched.high_watermark));
  BatchConverter converter(fetched, *copy.next(), copy.progress().may_skip());
  while (const std::uint64_t bytes = converter.step()) {
    if (pacer_.should_yield(bytes)) co_await pacer_.next_turn();
  }
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(copy.id);
  if (!part.is_current() || !partition) co_return;
  const bool withholds =
      round.bytes == 0 && !round.is_throttled && offset_of(fetched.last_stable_offset) > *copy.next();
  if (withholds && may_have_cleaned_tail(config_.source_cluster(), partition->topic->options.compacted) &&
      copy.on_nothing_sent()) {
    converter.cover_cleaned_tail();
  }
  std::vector<ConvertedBatch> batches = converter.take_batches();
  part.out_of_range = offset_of(fetched.start_offset) > *copy.next() && (batches.empty() || converter.found_removed());
  if (!part.out_of_range && copy.admit(converter, batches, *partition->topic, round.asked_ms)) {
    part.batches = std::move(batches);
  }
}

io::Flow<Status> Fetcher::find_ranges(Round& round) {
  kafka::ListOffsetsRequest for_starts;
  kafka::ListOffsetsRequest for_ends;
  for (const Part& part : round.parts) {
    if (!part.out_of_range) continue;
    const auto& [topic, index] = part.copy->name;
    add_partition(for_starts.topics, topic, {index, part.copy->leader_epoch(), kafka::ListOffsetsRequest::kEarliest});
    add_partition(for_ends.topics, topic, {index, part.copy->leader_epoch(), kafka::ListOffsetsRequest::kLatest});
  }
  if (for_starts.topics.empty()) co_return Status();
  WALRUS_CO_ASSIGN(const SourceOffsets starts, co_await list_offsets(connection_, for_starts));
  WALRUS_CO_ASSIGN(const SourceOffsets ends, co_await list_offsets(connection_, for_ends));
  for (Part& part : round.parts) {
    if (!part.out_of_range || !part.is_current()) continue;
    const SourcePartition& name = part.copy->name;
    if (starts.contains(name) && ends.contains(name)) {
      part.batches = part.copy->on_out_of_range(starts.at(name), ends.at(name), config_.keeps_deleted());
    } else {
      part.copy->retry("the source answers OFFSET_OUT_OF_RANGE, and does not tell its range");
    }
  }
  co_return Status();
}

/// The response to a throttled Fetch is empty, and so lacks the high watermarks.
io::Flow<Status> Fetcher::find_source_ends(const Round& round) {
  kafka::ListOffsetsRequest request;
  for (const Part& part : round.parts) {
    if (!part.is_current()) continue;
    const auto& [topic, index] = part.copy->name;
    add_partition(request.topics, topic, {index, part.copy->leader_epoch(), kafka::ListOffsetsRequest::kLatest});
  }
  if (request.topics.empty()) co_return Status();
  WALRUS_CO_ASSIGN(const SourceOffsets ends, co_await list_offsets(connection_, request));
  for (const Part& part : round.parts) {
    const auto end = ends.find(part.copy->name);
    if (part.is_current() && end != ends.end()) part.copy->note_source_end(end->second);
  }
  co_return Status();
}

bool Fetcher::is_recorded(const Part& part) const {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(part.copy->id);
  const metadata::MirrorProgressPtr stored = partition ? metadata::find_progress(*view, *partition) : nullptr;
  return stored && part.copy->is_recorded(*stored);
}

io::Flow<> Fetcher::append(Part& part) {
  for (ConvertedBatch& batch : part.batches) {
    const auto bytes = std::make_shared<std::string>(std::move(batch.bytes));
    for (int pauses = 0;; ++pauses) {
      const std::size_t size = bytes->size();
      if (!sender_->admit(size)) co_await sender_->admitted(size);
      sender_->cancel(size);  // append_one() counts it, if it gets that far
      if (!part.is_current()) co_return;
      const Status appended = append_one(part.copy, batch, bytes);
      if (appended) break;
      if (appended.error().code != ErrorCode::kOverloaded || pauses == kMaxBusyStorePauses) {
        co_return part.copy->on_append_failed(appended.error());
      }
      co_await io::delay(context_.loop, kShortWait);
    }
    if (batch.is_skipped) part.copy->count_skipped(batch.base, batch.end);
    if (part.is_current()) part.copy->on_appended(batch.end);
    if (pacer_.should_yield(limits::kKiB)) co_await pacer_.next_turn();
  }
}

/// Returns an error that the leader gives at once. A later error goes to the PartitionCopy.
Status Fetcher::append_one(const CopyPtr& copy, const ConvertedBatch& batch,
                           const std::shared_ptr<std::string>& bytes) {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(copy->id);
  if (!partition || !context_.leaders.local(*partition)) return fail(ErrorCode::kNotLeader);
  // A promotion's cut is the leader's end once its view shows the halt, so nothing may be appended after that.
  const metadata::MirrorProgressPtr stored = metadata::find_progress(*view, *partition);
  if (stored && stored->stopped()) return fail(ErrorCode::kNotLeader);
  const auto at_once = std::make_shared<Status>();
  copy->bytes_in_flight += bytes->size();
  *context_.bytes_in_flight += bytes->size();
  sender_->add(bytes->size());
  auto done = [weak = std::weak_ptr(copy), in_call = std::weak_ptr(at_once), in_flight = context_.bytes_in_flight,
               size = bytes->size(), end = batch.end, sender = std::weak_ptr(sender_), &loop = context_.loop,
               begun = context_.loop.turn_time()](const Result<Offset>& first) {
    if (const auto admitted = sender.lock()) admitted->finish(size, loop.turn_time() - begun);
    *in_flight -= size;
    const CopyPtr alive = weak.lock();
    if (!alive) return;
    alive->bytes_in_flight -= size;
    if (first) return alive->on_committed(end);
    if (const auto status = in_call.lock()) {
      *status = fail(first.error());
    } else if (alive->next()) {
      alive->on_append_failed(first.error());
    }
  };
  context_.leaders.append(
      *partition, bytes,
      {.records = static_cast<std::uint32_t>(batch.end - batch.base), .mirrored = true, .expected_end = batch.base}, {},
      std::move(done));
  return *at_once;
}

}  // namespace walrus::mirror
