#include "cli/import.h"

#include <fmt/core.h>

#include <atomic>
#include <cstring>
#include <map>
#include <unistd.h>

#include "base/limits.h"
#include "cli/console.h"
#include "cli/json_lines.h"
#include "cli/line_reader.h"
#include "cli/one_off.h"
#include "client/answer.h"
#include "walrus/client/partitions.h"
#include "walrus/client/producer.h"

namespace walrus::cli {
namespace {

class Importer {
 public:
  Importer(const client::Options& options, std::string topic, std::optional<std::uint32_t> partition)
      : topic_(std::move(topic)),
        partition_(partition),
        connection_(options),
        producer_(producer_options_for(options)) {}

  ExitStatus run() {
    LineReader lines(STDIN_FILENO, kMaxJsonLineBytes);
    const client::Result<void> read = send_all(lines);
    const client::Result<void> written = producer_.flush();
    fmt::print(stderr, "{} records imported\n", stored_.load());
    if (of_unknown_transactions_ > 0) {
      fmt::print(stderr, "{} records had \"transaction\":\"unknown\" and may have been aborted; all readers see them\n",
                 of_unknown_transactions_);
    }
    if (misplaced_keys_ > 0) {
      fmt::print(stderr,
                 "{} records with a key kept their partition, although the topic has another number of partitions; "
                 "produce --format json places them by key\n",
                 misplaced_keys_);
    }
    if (read && written) return ExitStatus::kOk;
    print_error(fmt::format("stopped at line {}", lines.line_number()));
    return report((written ? read : written).error(), RequestKind::kWrite, topic_);
  }

 private:
  client::Result<void> send_all(LineReader& lines) {
    while (!failed_) {
      if (const auto line = lines.next()) {
        if (line->find_first_not_of(" \t\r") == std::string_view::npos) continue;
        const auto record = parse_exported_line(*line);
        if (!record) return client::invalid_request(lines.has_cr_line_ends() ? kCrLineEnds : record.error().detail);
        if (auto sent = send(*record); !sent) return sent;
      } else if (!lines.wants_input()) {
        break;
      } else if (const int error = lines.fill(); error != 0) {
        return client::invalid_request(std::string("stdin: ") + std::strerror(error));
      }
    }
    if (lines.too_long()) return client::invalid_request("the line is longer than any record");
    if (!lines.text().error().empty()) return std::unexpected(unreadable(lines.text()));
    return {};
  }

  client::Result<void> send(const ImportedRecord& from) {
    const std::string& topic = topic_.empty() ? from.topic : topic_;
    if (topic.empty()) return client::invalid_request("the line has no topic: name one with --topic");
    auto partition = partition_.value_or(static_cast<std::uint32_t>(from.partition.value_or(0)));
    if (auto there = ensure_partition(topic, partition, from.partition_count); !there) return there;
    if (!partition_ && from.key && from.partition && from.partition_count != 0 &&
        from.partition_count != targets_[topic].partitions) {
      ++misplaced_keys_;
    }
    if (!partition_ && !from.partition && from.key) {
      partition = client::partition_of_key(*from.key, targets_[topic].partitions);
    }
    of_unknown_transactions_ += from.of_unknown_transaction ? 1 : 0;
    producer_.send(client::partition_name(topic, partition), producer_record_of(from),
                   [this](const client::Result<std::uint64_t>& offset) {
                     if (offset) {
                       ++stored_;
                     } else {
                       failed_ = true;
                     }
                   });
    return {};
  }

  /// Only a topic that this run has created gets more partitions: in any other topic, keys would move to other
  /// partitions.
  client::Result<void> ensure_partition(const std::string& name, std::uint32_t partition, std::uint64_t former_count) {
    Target& topic = targets_[name];
    if (topic.partitions == 0) {
      if (auto valid = client::check_topic(name); !valid) return valid;
      const auto described = ask(connection_, "DESCRIBE " + name);
      topic.created = !described && described.error().text.starts_with(error_text(ErrorCode::kTopicNotFound));
      if (auto registered = connection_.register_topic(name); !registered) return registered;
      const auto count = count_partitions(connection_, name);
      if (!count) return std::unexpected(count.error());
      topic.partitions = *count;
    }
    if (topic.created && former_count > partition && former_count <= limits::kMaxPartitions) {
      partition = static_cast<std::uint32_t>(former_count - 1);
    }
    if (partition < topic.partitions) return {};
    if (!topic.created) {
      return client::invalid_request(fmt::format("{} has no partition {}: add it with topic alter", name, partition));
    }
    topic.partitions = partition + 1;
    const auto altered = ask(connection_, fmt::format("ALTER {} partitions={}", name, topic.partitions));
    return altered ? client::Result<void>() : std::unexpected(altered.error());
  }

  struct Target {
    std::uint32_t partitions = 0;
    bool created = false;
  };

  const std::string topic_;
  const std::optional<std::uint32_t> partition_;
  std::map<std::string, Target> targets_;
  std::uint64_t of_unknown_transactions_ = 0;
  std::uint64_t misplaced_keys_ = 0;
  std::atomic<std::uint64_t> stored_ = 0;
  std::atomic<bool> failed_ = false;
  client::Connection connection_;
  client::Producer producer_;
};

}  // namespace

ExitStatus run_import(client::Options options, const std::string& topic, std::optional<std::uint32_t> partition) {
  options.max_frame_bytes = limits::kMaxSkippedFrameBytes;
  return Importer(options, topic, partition).run();
}

}  // namespace walrus::cli
