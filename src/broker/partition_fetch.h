// One partition of a ShardRead: how far it has been read, and what is known of its end. It makes no call; the ShardRead
// tells it the results, and it adds them to `part`, the partition's result in the current pass. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/partition_reader.h"
#include "leader/tail_read.h"

namespace walrus::broker {

/// The request advances as it is served: `from` is the next offset to read, and `max_bytes` the rest of its limit.
struct PartitionFetch : PartitionReader::PartitionRead {
  using Part = PartitionReader::Part;
  static constexpr std::size_t kNoResult = ~std::size_t{0};

  std::uint32_t request_index = 0;  ///< position in the request, which spans all shards
  /// The watermarks, if they are known in this pass. While `at_end` is set they are the request's, not the leader's.
  std::optional<Watermarks> end = at_end ? std::optional(Watermarks{from}) : std::nullopt;
  bool end_requested = false;            ///< the leader was asked in this pass
  std::size_t result_index = kNoResult;  ///< among the results of this pass
  std::uint32_t failures = 0;            ///< retriable errors in a row
  bool failed = false;                   ///< failed permanently, and is not polled again
  bool downloading = false;              ///< is polled again when the download ends

  /// The errors that end the read: the partition was created again or truncated, or begins after `from`.
  Status check(const metadata::PartitionInfo& current);
  void learn(const Watermarks& marks);
  /// It is known that there is nothing to read.
  bool has_caught_up(Isolation isolation) const {
    return end && end->readable_end(isolation) <= from && from <= end->high;
  }

  struct Added {
    std::size_t bytes = 0;
    bool has_more = false;  ///< another read would get more records
  };
  /// Takes the batches out of `read`, which is from `segment` of the partition as `current` has it.
  Added add(Result<leader::TailRead>& read, const metadata::PartitionInfo& current,
            const metadata::SegmentInfo& segment, Isolation isolation, Result<Part>& part);
  // A result that has records keeps them; the client's next read gets the error.
  void fail_permanently(const Error& error, Result<Part>& part);
  void fail_retriably(const Error& error, Result<Part>& part);

  /// Sets the ends of the result. Returns the bytes of a batch that it has to take out again.
  std::size_t complete(Isolation isolation, Result<Part>& part);
  /// Forgets what is true for one pass only. Returns the watermarks if the leader has reported `from` as both.
  std::optional<Watermarks> end_pass();
};

}  // namespace walrus::broker
