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
/// Like chosen_partitions(), but a topic with several partitions needs `partition=`.
io::Flow<Result<metadata::PartitionPtr>> chosen_partition(Exchange& exchange);
Result<NodeId> node_in_path(const Exchange& exchange);
Result<NodeId> known_node_in_path(const Exchange& exchange);
io::Flow<stats::ClusterFiguresPtr> cluster_figures(Exchange& exchange);
io::Flow<Result<metadata::ViewPtr>> described_cluster(Exchange& exchange);

/// The high watermark of each partition, or its last stable offset for kReadCommitted.
io::Flow<std::vector<Result<Offset>>> find_ends(Exchange& exchange, const Partitions& partitions, Isolation isolation);
/// The offset that `position` stands for in each partition, given the partitions' `ends`. A partition that a cursor
/// leaves out gets its start offset.
io::Flow<Result<std::vector<Offset>>> resolve(Exchange& exchange, const Partitions& partitions,
                                              const TopicPosition& position, const std::vector<Offset>& ends);
/// The error of a read that the partition has not answered, with the partition's name and the cause. Others stay as is.
Error unanswered_by(const metadata::View& view, const metadata::PartitionInfo& partition, Error error);
/// Like resolve(), for the position in the parameter `name` and the current ends. kOffsetOutOfRange past an end.
io::Flow<Result<std::vector<Offset>>> resolve_parameter(Exchange& exchange, const Partitions& partitions,
                                                        std::string name);

using GroupResults = std::vector<Result<cursors::GroupResponse>>;
/// Sends `call` to the path's group in each partition. `offsets`, if given, has a Seek's offset for each partition.
io::Flow<GroupResults> call_groups(Exchange& exchange, const Partitions& partitions, cursors::GroupCall call,
                                   std::vector<Offset> offsets = {});
/// As call_groups(), for a change: it goes on to its audit line when the client disconnects.
io::Flow<Result<GroupResults>> change_groups(Exchange& exchange, const Partitions& partitions, cursors::GroupCall call,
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
  /// Adds the list of outcomes to `body`. The status is 207 if they differ. If all partitions have failed with the same
  /// error code, returns that error.
  Result<Response> response(Json body) const;
  /// For the audit log.
  Status status() const { return errors_.empty() ? Status() : fail(errors_.front()); }

 private:
  Json rows_ = Json::array();
  std::vector<Error> errors_;
};

/// The request's call; with `dry_run=true`, one that only validates.
Result<admin::Call> call_or_dry_run(Exchange& exchange);
/// What the change that `dry_run` has validated would delete.
Handled preview_response(Exchange& exchange, admin::Call dry_run);

/// Runs a change of admin/, which outlives the request, and responds with 204.
Handled changed_by(Exchange& exchange, io::Flow<Status> change);

/// Audits a change that is no call of admin/ when its handler ends, also when the handler is cancelled because its
/// connection was closed.
class AuditAtEnd {
 public:
  explicit AuditAtEnd(admin::Call call) : call_(std::move(call)) {}
  ~AuditAtEnd() { call_.audit(outcome_); }
  AuditAtEnd(const AuditAtEnd&) = delete;
  AuditAtEnd& operator=(const AuditAtEnd&) = delete;

  void set_outcome(Status outcome) { outcome_ = std::move(outcome); }

 private:
  const admin::Call call_;
  Status outcome_ = fail(ErrorCode::kOutcomeUnknown, "the request's own connection was closed first");
};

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
