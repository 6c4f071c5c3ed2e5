// Turns the records that tail and consume have read into lines (docs/reference/record-format.md). Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cli/decode/registry_decoder.h"
#include "cli/exit_status.h"
#include "cli/record_filter.h"

namespace walrus::cli {

struct LineOptions {
  enum class Format : std::uint8_t {
    kText,
    kJson,
    kFormerJson,  ///< of `tail --json`: no topic, and headers are an object where that loses nothing
  };
  Format format = Format::kText;
  bool nulls = false;           ///< text: write NULL for a null value
  std::string key_separator{};  ///< text: write the key and this before the value
  bool decodes = false;         ///< as was asked for; text on a terminal is decoded anyway
  schema_registry::Settings registry{};
  RecordFilter filter{};
};

class RecordLines {
 public:
  /// `name` is that of a topic, or of one partition.
  RecordLines(client::Connection& connection, const std::string& name, const LineOptions& options);

  /// Nothing if the filter leaves the record out. `partition` counts among the `count` that are read. The line is valid
  /// as long as the record, and until the next call.
  std::optional<std::string_view> line_of(const client::Record& record, std::uint32_t partition, std::uint32_t count);
  bool accepts(const client::Record& record) {
    return options_.filter.accepts_all() || options_.filter.accepts(record, decode(record));
  }
  /// kRefused in place of kOk if decoding was asked for, and has failed for a value.
  ExitStatus outcome(ExitStatus status) const {
    return status == ExitStatus::kOk && has_failed_ ? ExitStatus::kRefused : status;
  }

 private:
  DecodedRecord decode(const client::Record& record);
  std::string json_of(const client::Record& record, const DecodedRecord& decoded, std::uint32_t partition,
                      std::uint32_t count);

  client::Connection& connection_;
  const LineOptions& options_;
  const bool is_terminal_;
  std::string topic_;
  std::optional<std::uint32_t> only_partition_;
  std::optional<std::uint32_t> partition_count_;  // with only_partition_
  std::optional<RegistryDecoder> values_;
  std::optional<RegistryDecoder> keys_;  // apart, so that keys cannot use up the lookups of unknown ids
  std::set<std::string> reported_;
  bool has_failed_ = false;
  std::string line_;
};

}  // namespace walrus::cli
