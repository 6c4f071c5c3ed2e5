// Copies the partitions that one broker of the source leads, in rounds:
//
//   find the end here → check epochs and last records → Fetch → convert → record new leader epochs → append
//
// The next Fetch is in flight while the appends are committed. Each append names the end that it expects, so no offset
// is written twice or left out, whatever else has happened. Failure: an error goes to the partition's PartitionCopy,
// and delays no other partition. Loop thread only.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "io/flow.h"
#include "io/flow_sender.h"
#include "mirror/context.h"
#include "mirror/pacer.h"
#include "mirror/reporter.h"

namespace walrus::mirror {

class Fetcher {
 public:
  /// Returns the pause that the mirror's rate limit requires after `bytes` were fetched.
  using Throttle = std::function<io::Duration(std::size_t bytes)>;

  /// All references outlive the fetcher.
  Fetcher(Context& context, const metadata::MirrorConfig& config, std::string address, Reporter& reporter,
          Throttle throttle);
  ~Fetcher() { --context_.fetchers; }
  Fetcher(const Fetcher&) = delete;
  Fetcher& operator=(const Fetcher&) = delete;

  void assign(std::vector<CopyPtr> copies);

 private:
  /// A partition in one round.
  struct Part {
    CopyPtr copy;
    std::uint64_t generation;
    const kafka::FetchResponse::Partition* fetched = nullptr;
    bool out_of_range = false;
    bool waits = false;  // the partition is left out until the next round
    std::vector<ConvertedBatch> batches = {};

    bool is_current() const { return !waits && copy->generation() == generation; }
  };
  struct Round {
    std::vector<Part> parts = {};
    std::map<std::pair<std::string_view, std::int32_t>, std::size_t> positions = {};
    bool others_wait = false;  // some partitions are left out, for a moment
    std::int64_t asked_ms = 0;
    std::size_t bytes = 0;  // of the response, so far
    bool is_throttled = false;

    /// Null unless the partition is in this round and is_current().
    Part* find(std::string_view topic, std::int32_t index);
  };

  io::Flow<> run();
  Round begin_round();
  void find_end(const CopyPtr& copy);
  io::Flow<Status> check_epochs(Round& round);
  io::Flow<> check_last_records(Round& round);
  /// Gives the pause that the source's quota asks for.
  io::Flow<Result<io::Duration>> copy_records(Round& round);
  io::Flow<Result<kafka::FetchResponse>> fetch(Round& round);
  io::Flow<> convert(Part& part, const Round& round);
  io::Flow<Status> find_ranges(Round& round);
  io::Flow<Status> find_source_ends(const Round& round);
  bool is_recorded(const Part& part) const;
  io::Flow<> append(Part& part);
  Status append_one(const CopyPtr& copy, const ConvertedBatch& batch, const std::shared_ptr<std::string>& bytes);

  Context& context_;
  SourceConnection connection_;
  Reporter& reporter_;
  const Throttle throttle_;
  const metadata::MirrorConfig& config_;
  std::vector<CopyPtr> copies_;  // by name
  SourcePartition last_served_;  // the next round begins after it
  std::size_t fetch_bytes_;
  bool was_throttled_ = false;                    // the last Fetch
  const std::shared_ptr<io::FlowSender> sender_;  // appends may complete after the fetcher is gone
  Pacer pacer_{context_.loop};
  io::RunningFlow running_;
};

}  // namespace walrus::mirror
