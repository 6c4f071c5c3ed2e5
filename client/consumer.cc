#include "walrus/client/consumer.h"

#include <algorithm>
#include <deque>
#include <optional>

#include "base/error.h"
#include "run_loop.h"
#include "walrus/client/partitions.h"

namespace walrus::client {
namespace {

class Consuming {
 public:
  Consuming(Client& client, const ConsumerOptions& options, const std::stop_token& stop,
            const Consumer::Handler& handle)
      : client_(client), options_(options), handle_(handle), loop_(stop, options.on_retry) {}

  Result<void> run() {
    loop_.find_partitions(client_, options_.topic, [this](std::uint32_t number, bool added) { begin(number, added); });
    return loop_.run([this] {
      for (Partition& partition : partitions_) commit(partition);
      return std::ranges::none_of(partitions_, &Partition::committing);
    });
  }

 private:
  struct Partition {
    std::uint32_t number = 0;
    std::string name;
    std::optional<std::uint64_t> done;  // end of the processed records; empty once its commit has begun
    bool committing = false;
  };

  void begin(std::uint32_t number, bool added) {
    partitions_.push_back({.number = number, .name = partition_name(options_.topic, number)});
    Partition& partition = partitions_.back();
    const auto given = options_.positions.find(number);
    if (given != options_.positions.end()) return fetch(partition, std::to_string(given->second));
    if (!options_.group.empty()) return fetch_from_group(partition, {});
    // The first fetch does not wait, so that "latest" becomes an offset at once, and not at some later attempt.
    fetch(partition, added ? "earliest" : options_.from, false);
  }

  /// Commits offset 0 to learn the group's position: a commit never rewinds. `gone`: an offset that was out of range.
  void fetch_from_group(Partition& partition, const std::optional<std::pair<std::string, Error>>& gone) {
    loop_.call([this, &partition] { return client_.commit(partition.name, options_.group, 0); },
               [this, &partition, gone](const Result<std::uint64_t>& offset) {
                 if (!offset) return loop_.fail_unless_ending(offset.error());
                 if (gone && *offset <= std::stoull(gone->first)) return loop_.fail(gone->second);
                 fetch(partition, std::to_string(*offset));
               });
  }

  void fetch(Partition& partition, const std::string& position, bool may_wait = true) {
    if (loop_.ending()) return;
    const FetchOptions bounds{.max_bytes = options_.max_bytes,
                              .wait = may_wait ? loop_.server_wait() : std::chrono::milliseconds(0)};
    loop_.call([this, &partition, position, bounds] { return client_.fetch(partition.name, position, bounds); },
               [this, &partition, position](const Result<Records>& records) {
                 if (records) return deliver(partition, *records);
                 // Retention moves a group past the records that it deletes.
                 const bool gone = records.error().text.starts_with(error_text(ErrorCode::kOffsetOutOfRange));
                 if (gone && !options_.group.empty()) return fetch_from_group(partition, {{position, records.error()}});
                 loop_.fail_unless_ending(records.error());
               });
  }

  void deliver(Partition& partition, const Records& records) {
    auto next = [this, &partition, position = std::to_string(records.next_offset())] { fetch(partition, position); };
    if (records.empty()) return loop_.post(std::move(next), loop_.idle_pause());
    next();
    for (const Record& record : records) {
      if (loop_.ending()) break;
      handle_(record, partition.number);
      partition.done = record.offset + 1;
    }
    commit(partition);
  }

  /// Only one commit is in flight at a time. The next commit covers all records that are processed meanwhile.
  void commit(Partition& partition) {
    if (options_.group.empty() || !partition.done || partition.committing) return;
    partition.committing = true;
    const std::uint64_t next = *std::exchange(partition.done, std::nullopt);
    loop_.call([this, &partition, next] { return client_.commit(partition.name, options_.group, next); },
               [this, &partition](const Result<std::uint64_t>& committed) {
                 partition.committing = false;
                 if (!committed) return loop_.fail(committed.error());
                 commit(partition);
               });
  }

  Client& client_;
  const ConsumerOptions& options_;
  const Consumer::Handler& handle_;
  RunLoop loop_;
  std::deque<Partition> partitions_;
};

}  // namespace

Result<void> Consumer::run(const std::stop_token& stop, const Handler& handle) {
  return Consuming(*client_, options_, stop, handle).run();
}

}  // namespace walrus::client
