#include "mirror/parting.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "mirror/last_records.h"
#include "mirror/record_reads.h"

namespace walrus::mirror {
namespace {

constexpr std::int32_t kGapFetchBytes = 4 * limits::kKiB;

/// A binary search, unless the last record before the cut is equal. It goes on past records that the source lacks.
struct PartingSearch {
  Parting* parting;
  bool ends_at_cut;
  Offset low;
  Offset high = parting->offset;
  Offset asked = high;      // the last record before this offset is compared next
  Offset common_end = low;  // past the last equal record

  /// True if the search has ended.
  bool take(const LastRecordMatch& match) {
    const bool is_equal = match && match->has_value();
    if (is_equal) common_end = std::max(common_end, **match + 1);
    parting->is_proved |= is_equal;
    if (match && !is_equal && ends_at_cut && asked == parting->cut) {
      common_end = asked;
      return true;
    }
    if (is_equal || (match && asked < high)) {
      low = asked;
    } else {
      high = asked;
    }
    if (high <= low + 1) return true;
    asked = low + (high - low) / 2;
    return false;
  }
};

std::unexpected<Error> no_parting(const metadata::PartitionInfo& partition, std::string_view why) {
  return fail(ErrorCode::kUnavailable,
              fmt::format("topic {} partition {}: {}", partition.topic->name, partition.index, why));
}

io::Flow<Result<std::vector<PartingSearch>>> begin_searches(Context& context, std::span<Parting> all) {
  std::vector<metadata::PartitionPtr> partitions;
  partitions.reserve(all.size());
  for (const Parting& one : all) partitions.push_back(one.partition);
  const auto ends = co_await await_ends(context, partitions, context.metadata.view()->version());
  std::vector<PartingSearch> searches;
  searches.reserve(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!ends[i]) co_return no_parting(*partitions[i], "it has no leader here");
    all[i].offset = std::min(all[i].cut, *ends[i]);
    searches.push_back({.parting = &all[i], .ends_at_cut = *ends[i] == all[i].cut, .low = partitions[i]->start()});
  }
  co_return searches;
}

/// Whether the source has no record from `first` up to the parting's offset. Fails if its responses do not show that.
io::Flow<Result<bool>> has_no_record(Context& context, Source& source, const SourceTopic& topic, const Parting& parting,
                                     Offset first) {
  const auto [name, index] = name_at_source(*parting.partition);
  SourceConnection* const leader = source.leader_of(topic, parting.partition->index);
  while (first < parting.offset) {
    kafka::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = kGapFetchBytes, .isolation = 1};
    add_partition(request.topics, name,
                  {.index = index, .offset = static_cast<std::int64_t>(first.value()), .max_bytes = kGapFetchBytes},
                  parting.source_topic_id);
    WALRUS_CO_ASSIGN(const auto response, co_await fetch_from(*leader, request));
    if (response.topics.empty() || response.topics[0].partitions.empty()) break;
    WALRUS_CO_ASSIGN(const Digests there,
                     co_await digests_at_source(context.loop, response.topics[0].partitions[0], first, first + 1));
    if (!there.records.empty()) co_return there.records.front().offset >= parting.offset;
    if (there.end == first) break;
    first = there.end;
  }
  if (first >= parting.offset) co_return true;
  co_return fail(ErrorCode::kUnavailable, fmt::format("the source does not send offset {}", first));
}

/// `only_gap_follows`: this cluster has no record between the last equal one and the cut.
io::Flow<Status> conclude(Context& context, Source& source, const SourceTopics& described, const PartingSearch& search,
                          bool only_gap_follows) {
  Parting& parting = *search.parting;
  if (only_gap_follows) {
    const auto is_gap = co_await has_no_record(context, source, described.at(parting.partition->topic->name), parting,
                                               search.common_end);
    if (!is_gap) co_return no_parting(*parting.partition, reason_of(is_gap.error()));
    if (*is_gap) co_return Status();
  }
  parting.offset = std::min(parting.offset, search.common_end);
  co_return Status();
}

}  // namespace

io::Flow<Status> find_partings(Context& context, Source& source, const SourceTopics& described,
                               std::span<Parting> all) {
  WALRUS_CO_ASSIGN(std::vector<PartingSearch> searches, co_await begin_searches(context, all));
  for (bool is_first = true; !searches.empty(); is_first = false) {
    std::vector<CopyEnd> ends;
    ends.reserve(searches.size());
    for (const PartingSearch& search : searches) {
      ends.push_back({.partition = search.parting->partition,
                      .source_topic_id = search.parting->source_topic_id,
                      .end = search.asked});
    }
    const auto matches = co_await compare_last_records(context, source, described, ends);
    std::vector<PartingSearch> unfinished;
    for (std::size_t i = 0; i < searches.size(); ++i) {
      const LastRecordMatch& match = matches[i];
      if (!match && match.error().code != ErrorCode::kConflict) {
        co_return no_parting(*ends[i].partition, reason_of(match.error()));
      }
      if (searches[i].take(match)) {
        const bool only_gap_follows = is_first && match && match->has_value();
        WALRUS_CO_TRY(co_await conclude(context, source, described, searches[i], only_gap_follows));
      } else {
        unfinished.push_back(searches[i]);
      }
    }
    searches = std::move(unfinished);
  }
  co_return Status();
}

}  // namespace walrus::mirror
