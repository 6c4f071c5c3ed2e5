// Puts load on a server and measures it: connections × depth requests in flight, sent by a few epoll threads so that
// the client uses little CPU.
//
// Closed loop: every answer is followed at once by the next request, and a latency runs from its own sending. Open loop
// (rate > 0): requests are due at fixed times whatever the answers do, and a latency runs from the time a request was
// due, so that a stall shows in every request that it delayed (no coordinated omission). Requests that were due within
// the measured time count even if they are sent or answered after it. Those without an answer kDrainTime later count as
// unanswered or unsent.
//
// Failure: an ERR is counted by its text. A connection that breaks is counted and not replaced.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bench/codec.h"
#include "bench/histogram.h"
#include "security/tls_context.h"
#include "walrus/client/endpoint.h"

namespace walrus::bench {

inline constexpr auto kDrainTime = std::chrono::seconds(10);
inline constexpr auto kSeriesInterval = std::chrono::milliseconds(100);

struct LoadPlan {
  std::vector<client::Endpoint> endpoints;  ///< connections are spread over them
  std::size_t connections = 64;
  std::size_t depth = 1;
  std::size_t threads = 1;
  std::size_t topics = 1;
  double get_share = 0;  ///< the share of requests that are GETs; the rest are `write`
  RequestKind write = RequestKind::kPut;
  double rate = 0;                          ///< requests per second altogether; 0: closed loop
  std::uint64_t requests = 0;               ///< the run ends after this many requests; 0: after `duration`
  const std::atomic<bool>* stop = nullptr;  ///< another thread sets it to end the run
  std::chrono::nanoseconds warmup{0};
  std::chrono::nanoseconds duration{std::chrono::seconds(5)};
  std::shared_ptr<const security::TlsContext> tls = {};  ///< null: connections without TLS
};

struct LoadResult {
  double seconds = 0;            ///< measured, without the warm-up
  std::uint64_t done = 0;        ///< answers in that time: OK to a PUT, a record to a GET
  std::uint64_t empty = 0;       ///< GETs that found nothing
  std::uint64_t failed = 0;      ///< sum of `errors`, over the whole run
  std::uint64_t unanswered = 0;  ///< sent, no answer by the end
  std::uint64_t unsent = 0;      ///< open loop: due, never sent
  bool drained = false;          ///< only GETs, and all topics ran empty: ended early
  std::size_t broken_connections = 0;
  Histogram latency;
  std::vector<std::uint64_t> series;  ///< `done` per kSeriesInterval
  std::map<std::string, std::uint64_t> errors;
  double client_cpu_seconds = 0;  ///< user and system time of the whole run, including warm-up and drain
};

/// Adds `count` answers that came `since_begin` after the start of the measured time.
void count_done(LoadResult& result, std::chrono::nanoseconds since_begin, std::uint64_t count = 1);
/// Adds one error. The number and the length of different texts are bounded.
void count_error(LoadResult& result, std::string_view text);
/// Adds the counts of another thread or part of a run, but not `seconds` and `drained`.
void merge(LoadResult& into, const LoadResult& from);

// Intervals and timeouts that are the same for every run.
inline constexpr auto kConnectTimeout = std::chrono::seconds(5);
inline constexpr auto kLookInterval = std::chrono::milliseconds(5);  ///< between two checks whether the run is over
inline constexpr auto kStatusInterval = std::chrono::milliseconds(250);

/// The progress that LiveLine shows.
struct LoadStatus {
  double seconds = 0;  ///< since the start, with the warm-up
  std::uint64_t done = 0;
  std::uint64_t failed = 0;
};

/// Runs the plan. `on_status` is called a few times a second on the calling thread. The error is kCannotConnect.
client::Result<LoadResult> run_load(const LoadPlan& plan, const Codec& codec,
                                    const std::function<void(const LoadStatus&)>& on_status);

}  // namespace walrus::bench
