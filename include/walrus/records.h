// The results of reads: records, as views into memory that the result keeps alive.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "walrus/result.h"

namespace walrus::embedded {
class Engine;
class Topic;
struct ReadBatches;
class ReadAhead;
}  // namespace walrus::embedded

namespace walrus::store {

/// Names and values, in their order. A name may occur twice.
using Headers = std::vector<std::pair<std::string_view, std::string_view>>;

/// Views live as long as the Records they come from.
struct RecordView {
  std::uint64_t offset = 0;
  std::int64_t timestamp_ms = 0;  ///< since the Unix epoch
  std::optional<std::string_view> key;
  std::string_view value;
};

/// Records with consecutive offsets, for forward iteration. They are decoded in place, in the buffers that were read
/// from disk; copies of this object share those. Any thread may iterate, each with its own iterators.
class Records {
 public:
  class Iterator {
   public:
    using value_type = RecordView;
    using difference_type = std::ptrdiff_t;
    using iterator_concept = std::input_iterator_tag;

    Iterator() = default;
    const RecordView& operator*() const { return record_; }
    const RecordView* operator->() const { return &record_; }
    Iterator& operator++();
    void operator++(int) { ++*this; }
    friend bool operator==(const Iterator& it, std::default_sentinel_t) { return it.records_ == nullptr; }

   private:
    friend class Records;
    void next_batch();

    const embedded::ReadBatches* records_ = nullptr;  // null: at the end
    std::size_t next_batch_ = 0;
    std::string_view rest_;   // the unread bytes of the current batch
    std::uint64_t left_ = 0;  // records left in the current batch
    std::int64_t batch_time_ms_ = 0;
    bool log_append_time_ = false;  // all records have the batch's time
    RecordView record_;
  };

  Records() = default;
  explicit Records(std::shared_ptr<const embedded::ReadBatches> batches) : batches_(std::move(batches)) {}

  Iterator begin() const;
  std::default_sentinel_t end() const { return {}; }
  /// The headers of `record`, which must come from an iterator of this object.
  Headers headers(const RecordView& record) const;

  bool empty() const { return size() == 0; }
  std::uint64_t size() const;  ///< records
  std::uint64_t first_offset() const;
  std::uint64_t end_offset() const;  ///< the offset to read next
  std::size_t bytes() const;         ///< of the batches, as stored

 private:
  std::shared_ptr<const embedded::ReadBatches> batches_;
};

/// One record with its own copy of the bytes.
class OwnedRecord {
 public:
  explicit OwnedRecord(const RecordView& view, const Headers& headers = {});
  std::uint64_t offset() const { return offset_; }
  std::int64_t timestamp_ms() const { return timestamp_ms_; }
  const std::optional<std::string>& key() const { return key_; }
  const std::string& value() const { return value_; }
  const std::vector<std::pair<std::string, std::string>>& headers() const { return headers_; }

 private:
  std::uint64_t offset_;
  std::int64_t timestamp_ms_;
  std::optional<std::string> key_;
  std::string value_;
  std::vector<std::pair<std::string, std::string>> headers_;
};

/// Reads a topic in order. While the caller works on one chunk the next is being read. Not thread-safe.
class Reader {
 public:
  Reader(Reader&&) noexcept;
  Reader& operator=(Reader&&) noexcept;
  ~Reader();

  /// The next records; empty at the current end of the topic. Later calls find what was appended meanwhile.
  Result<Records> next();

 private:
  friend class Topic;
  explicit Reader(std::unique_ptr<embedded::ReadAhead> ahead);
  std::unique_ptr<embedded::ReadAhead> ahead_;
};

}  // namespace walrus::store
