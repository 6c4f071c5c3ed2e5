// Writes a page in Prometheus's text format. Pure; one thread.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/counters.h"
#include "base/histogram.h"
#include "base/text_encoding.h"

namespace walrus::stats {

/// One invalid byte would make Prometheus reject the whole page, and Kafka's clients may name a group with any bytes.
inline std::string label(std::string_view name, std::string_view value) {
  const bool valid = is_utf8(value);
  std::string text = fmt::format("{}=\"", name);
  for (const char byte : value) {
    const auto code = static_cast<unsigned char>(byte);
    if (byte == '"' || byte == '\\') text += '\\';
    if (code < ' ' || (code > '~' && !valid)) {
      text += fmt::format("\\\\x{:02x}", code);
    } else {
      text += byte;
    }
  }
  return text + '"';
}

class Exposition {
 public:
  /// Begins a metric family. The samples that follow belong to it.
  void family(std::string_view name, std::string_view type, std::string_view help) {
    name_ = fmt::format("{}{}", name.starts_with("process_") ? "" : "walrus_", name);
    text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name_, help, type);
  }
  void sample(std::string_view labels, auto value, std::string_view suffix = {}) {
    text_ += labels.empty() ? fmt::format("{}{} {}\n", name_, suffix, value)
                            : fmt::format("{}{}{{{}}} {}\n", name_, suffix, labels, value);
  }
  void samples(const std::string& labels, const DurationHistogram& histogram) {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < histogram.counts.size(); ++i) {
      const auto& bounds = DurationHistogram::kBoundsMicros;
      const std::string bound = i < bounds.size() ? fmt::to_string(static_cast<double>(bounds[i]) / 1e6) : "+Inf";
      count += histogram.counts[i];
      sample(labels + (labels.empty() ? "" : ",") + label("le", bound), count, "_bucket");
    }
    sample(labels, static_cast<double>(histogram.sum_nanos) / 1e9, "_sum");
    sample(labels, count, "_count");
  }
  void by_direction(const std::string& labels, std::span<const std::uint64_t> values) {
    for (std::size_t i = 0; i < values.size(); ++i) {
      sample(labels + "," + label("direction", kDirectionNames[i]), values[i]);
    }
  }

  void gauge(std::string_view name, std::string_view help, auto value) {
    family(name, "gauge", help);
    sample({}, value);
  }
  void counter(std::string_view name, std::string_view help, auto value) {
    family(name, "counter", help);
    sample({}, value);
  }
  void histogram(std::string_view name, std::string_view help, const DurationHistogram& histogram) {
    family(name, "histogram", help);
    samples({}, histogram);
  }

  std::string take() { return std::move(text_); }

 private:
  std::string text_;
  std::string name_;
};

}  // namespace walrus::stats
