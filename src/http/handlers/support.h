// Steps that several handlers share. Failure: kTopicNotFound, kNotFound or kInvalidArgument, with the cause.
#pragma once

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cursors/group_call.h"
#include "http/exchange.h"
#include "http/position.h"

namespace walrus::http {

using Partitions = std::vector<metadata::PartitionPtr>;

/// Catches up with the cluster before it reports that the topic is missing.
io::Flow<Result<metadata::TopicPtr>> find_topic(Exchange& exchange, std::string name);
/// The partition of the path's topic that `partition=` names; without that parameter, all.
io::Flow<Result<Partitions>> chosen_partitions(Exchange& exchange);
/// The same, but a topic with several partitions needs the parameter.
io::Flow<Result<metadata::PartitionPtr>> chosen_partition(Exchange& exchange);
io::Flow<stats::ClusterFiguresPtr> cluster_figures(Exchange& exchange);
io::Flow<Result<metadata::ViewPtr>> described_cluster(Exchange& exchange);

/// The high watermark of each partition.
io::Flow<std::vector<Result<Offset>>> find_ends(Exchange& exchange, const Partitions& partitions, Isolation isolation);
/// What the position stands for in each partition, which ends at `ends`. A cursor without the partition gives its
/// start.
io::Flow<Result<std::vector<Offset>>> resolve(Exchange& exchange, const Partitions& partitions,
                                              const TopicPosition& position, const std::vector<Offset>& ends);
/// The same for a parameter, with the present ends. kOffsetOutOfRange past an end.
io::Flow<Result<std::vector<Offset>>> resolve_parameter(Exchange& exchange, const Partitions& partitions,
                                                        std::string name);

/// The same call, or one with each of `offsets`, to the path's group in each partition.
io::Flow<std::vector<Result<cursors::GroupResponse>>> call_groups(Exchange& exchange, const Partitions& partitions,
                                                                  cursors::GroupCall call,
                                                                  std::vector<Offset> offsets = {});

template <class T>
Result<std::vector<T>> all_or_first_error(std::vector<Result<T>> results) {
  std::vector<T> values;
  values.reserve(results.size());
  for (Result<T>& result : results) {
    if (!result) return fail(result.error());
    values.push_back(*std::move(result));
  }
  return values;
}

/// The response to a change of several partitions, each of which succeeds or fails by itself.
class PartitionOutcomes {
 public:
  /// `details` are shown on success.
  template <class T>
  void add(std::uint32_t partition, const Result<T>& outcome, const Json& details = Json::object()) {
    Json& row = rows_.emplace_back(Json{{"partition", partition}});
    if (outcome) return row.update(details);
    row["problem"] = problem_json(outcome.error(), status_of(outcome.error().code));
    errors_.push_back(outcome.error());
  }
  /// `body` gets the list. 207 if the outcomes differ; the error if all have the same.
  Result<Response> response(Json body) const;
  /// For the audit log.
  Status status() const { return errors_.empty() ? Status() : fail(errors_.front()); }

 private:
  Json rows_ = Json::array();
  std::vector<Error> errors_;
};

/// 204 once `start(done)` has succeeded.
template <class Start>
Handled changed_by(Start start) {
  WALRUS_CO_TRY(co_await io::completion<Status>(std::move(start)));
  co_return no_content();
}

/// The part of a list that `skip=` and `max=` ask for.
struct Page {
  std::size_t skip = 0;
  std::size_t max = 0;

  static Result<Page> of(const Parameters& parameters);
  template <class T>
  std::span<const T> in(const std::vector<T>& all) const {
    const std::span<const T> rest = std::span(all).subspan(std::min(skip, all.size()));
    return rest.first(std::min(max, rest.size()));
  }
};

}  // namespace walrus::http
