// What one loop has counted since stats/ last took its counters. They are plain integers, and most are touched once for
// a batch of records or a run of requests. Loop thread only.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/error.h"
#include "base/histogram.h"

namespace walrus {

enum class FrontEnd : std::uint8_t { kText, kKafka, kHttp };
inline constexpr std::array<std::string_view, 3> kFrontEndNames = {"text", "kafka", "http"};

enum class RequestClass : std::uint8_t { kWrite, kRead, kCommit, kLease, kAdmin };
inline constexpr std::array<std::string_view, 5> kRequestClassNames = {"write", "read", "commit", "lease", "admin"};

/// Seen from the node: records that are written come in.
enum class Direction : std::uint8_t { kIn, kOut };
inline constexpr std::array<std::string_view, 2> kDirectionNames = {"in", "out"};

/// Indexed by Direction.
struct Traffic {
  std::array<std::uint64_t, 2> records = {};
  std::array<std::uint64_t, 2> bytes = {};

  void add(Direction direction, std::uint64_t more_records, std::uint64_t more_bytes) {
    records[std::to_underlying(direction)] += more_records;
    bytes[std::to_underlying(direction)] += more_bytes;
  }
  Traffic& operator+=(const Traffic& other);
};

struct ErrorKind {
  FrontEnd protocol;
  std::string_view name;  ///< of the error's constant in that protocol: "kTopicNotFound"
  bool of_server;         ///< the request was valid, but the cluster could not execute it

  friend auto operator<=>(const ErrorKind&, const ErrorKind&) = default;
};

/// Records that a work queue has given up.
struct DeadLetterCount {
  std::uint64_t all = 0;
  std::uint64_t dropped = 0;  ///< records for which the queue had no dead-letter topic
};

struct Counters {
  struct NameHash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  std::array<std::array<DurationHistogram, kRequestClassNames.size()>, kFrontEndNames.size()> requests = {};
  DurationHistogram wal_syncs = {};
  DurationHistogram replications = {};
  DurationHistogram loop_delays = {};
  std::array<Traffic, kFrontEndNames.size()> by_protocol = {};
  std::map<ErrorKind, std::uint64_t> errors = {};
  std::uint64_t segments_sealed = 0;

  // The next two maps are keyed by partition name. operator+=() leaves them out.
  std::unordered_map<std::string, Traffic, NameHash, std::equal_to<>> by_partition = {};
  std::map<std::pair<std::string, std::string>, DeadLetterCount> dead_letters = {};  ///< by partition and queue
  std::uint64_t generation = 1;                                                      ///< take() raises it

  DurationHistogram& durations(FrontEnd protocol, RequestClass kind) {
    return requests[std::to_underlying(protocol)][std::to_underlying(kind)];
  }
  /// The reference is valid until take().
  Traffic& traffic_of(std::string_view partition);
  void add_traffic(FrontEnd protocol, Direction direction, std::string_view partition, std::uint64_t records,
                   std::uint64_t bytes);
  void add_error(FrontEnd protocol, ErrorCode code);

  /// Returns the counts, and starts again from zero.
  Counters take() { return std::exchange(*this, {.generation = generation + 1}); }
  Counters& operator+=(const Counters& other);
};

/// Counters::add_traffic() for a caller that always names the same counters and partition. It looks the partition up
/// only once after each take().
class TrafficCounter {
 public:
  void add(Counters& counters, FrontEnd protocol, Direction direction, std::string_view partition,
           std::uint64_t records, std::uint64_t bytes) {
    if (records == 0) return;
    if (generation_ != counters.generation) {
      generation_ = counters.generation;
      traffic_ = &counters.traffic_of(partition);
    }
    traffic_->add(direction, records, bytes);
    counters.by_protocol[std::to_underlying(protocol)].add(direction, records, bytes);
  }

 private:
  std::uint64_t generation_ = 0;
  Traffic* traffic_ = nullptr;
};

}  // namespace walrus
