// The requests of one consumer that reads batches, and its position. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace walrus::bench {

struct Fetched {
  enum class Kind : std::uint8_t { kRecords, kError, kNonsense };
  Kind kind = Kind::kRecords;
  std::uint64_t records = 0;  ///< 0: nothing is there yet
  std::uint64_t bytes = 0;    ///< total size of the records' values
  bool at_end = false;        ///< the server says that no record follows
  std::string error{};
};

struct FetchOptions {
  std::string topic;
  std::size_t bytes = 1024 * 1024;  ///< approximate size of a reply
  std::size_t record_bytes = 100;   ///< for servers that are asked for a number of records instead
  std::uint32_t wait_ms = 0;        ///< how long a request waits for new records at the end
  bool from_end = false;
  bool as_batches = true;  ///< get batches as they are stored, if the server can
};

class FetchCodec {
 public:
  virtual ~FetchCodec() = default;
  /// Adds a request for the records after those that were taken.
  virtual void append_fetch(std::string& to) = 0;
  /// Removes a reply from the front of `input` and parses every record in it; false when there is no whole one.
  virtual bool take(std::string_view& input, Fetched& fetched) = 0;
  /// The next request starts at the beginning again.
  virtual void rewind() = 0;
};

/// FETCH of walrusd.
std::unique_ptr<FetchCodec> make_walrus_fetch(const FetchOptions& options);
/// XREAD of Redis.
std::unique_ptr<FetchCodec> make_redis_fetch(const FetchOptions& options);

}  // namespace walrus::bench
