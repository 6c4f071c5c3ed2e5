// Records as returned by FETCH, READ and LEASE. Needs only the standard library. Safe to read from many threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace walrus::client {

/// A record. Its views point into the Records object that it belongs to.
struct Record {
  std::uint64_t offset = 0;
  std::int64_t timestamp_ms = 0;  ///< since 1970: set by the producer, or else by the node that accepted it
  std::optional<std::string_view> key;
  std::string_view value;
  std::vector<std::pair<std::string_view, std::string_view>> headers;
  std::uint32_t tries = 0;  ///< for a lease: delivery attempts, including this one
  bool null_value = false;  ///< `value` is empty then; only reported with the option `nulls`
  std::vector<std::size_t>
      null_headers{};  ///< the indexes of headers whose value is null; needs the option of this name
};

/// One reply: consecutive records. Offsets may have gaps between two replies.
class Records {
 public:
  Records() = default;
  Records(std::unique_ptr<std::string> bytes, std::vector<Record> records, std::uint64_t next, std::uint64_t end)
      : bytes_(std::move(bytes)), records_(std::move(records)), next_(next), end_(end) {}

  auto begin() const { return records_.begin(); }
  auto end() const { return records_.end(); }
  bool empty() const { return records_.empty(); }
  std::size_t size() const { return records_.size(); }
  const Record& operator[](std::size_t index) const { return records_[index]; }

  /// The offset to read next.
  std::uint64_t next_offset() const { return next_; }
  /// The end of the partition, or of the segment that was read, at that moment.
  std::uint64_t end_offset() const { return end_; }

 private:
  std::unique_ptr<std::string> bytes_;  // what the views point into; stays where it is when this object moves
  std::vector<Record> records_;
  std::uint64_t next_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace walrus::client
