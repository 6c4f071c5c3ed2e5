// Consumers that read batches as fast as they can, each with its own thread and connection, one request after the
// other. Every record is parsed.
//
// From the start: at the end of the topic a consumer starts again until the time is up, or stops with `once`. From the
// end: it waits for new records.
//
// In the LoadResult `done` counts records, and latencies are those of whole fetches. A consumer ends when its
// connection breaks or it gets an error; both are counted.
#pragma once

#include <functional>
#include <memory>

#include "bench/fetch_codec.h"
#include "bench/load.h"

namespace walrus::bench {

struct FetchPlan {
  std::vector<client::Endpoint> endpoints;  ///< consumers are spread over them
  std::size_t consumers = 1;
  bool once = false;      ///< stop at the end of the topic, not after a time
  bool from_end = false;  ///< the codecs start at the end of the topic, and never start again
  std::chrono::nanoseconds warmup{0};
  std::chrono::nanoseconds duration{std::chrono::seconds(5)};
  /// Makes the codec of a consumer.
  std::function<std::unique_ptr<FetchCodec>(std::size_t consumer)> codec;
};

struct FetchResult {
  LoadResult load;
  std::uint64_t bytes = 0;  ///< total size of the records' values
};

/// Calls `on_status` as run_load() does. The error is kCannotConnect.
client::Result<FetchResult> run_fetch(const FetchPlan& plan, const std::function<void(const LoadStatus&)>& on_status);

}  // namespace walrus::bench
