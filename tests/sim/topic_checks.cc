// The half of TopicClients that compares what its clients know with what the cluster has.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "tests/sim/topic_clients.h"
#include "tests/sim/topic_scan.h"

namespace walrus::sim {

Result<std::vector<std::string>> TopicClients::read_log(const std::string& name) {
  const auto known = std::ranges::find(topics_, name, &Topic::name);
  return read_replicas(cluster_, name, known != topics_.end() ? known->trimmed : std::vector<std::string>());
}

Status TopicClients::expect_trim(const std::string& name, Offset before) {
  WALRUS_ASSIGN(auto log, read_log(name));
  if (log.size() < before.value()) return fail(ErrorCode::kInvalidArgument, "so much is not there");
  log.resize(before.value());
  std::ranges::find(topics_, name, &Topic::name)->trimmed = std::move(log);
  return {};
}

std::string TopicClients::check() {
  if (!fault_.empty()) return fault_;
  for (Topic& topic : topics_) {
    if (std::string wrong = check_topic(topic); !wrong.empty()) return topic.name + ": " + wrong;
  }
  return {};
}

std::string TopicClients::check_restored(SimCluster& restored, std::int64_t since_ms) {
  for (const Topic& topic : topics_) {
    const Result<TopicScan> scan = scan_topic(restored, topic.name);
    if (!scan) return "B1: " + scan.error().message();
    std::set<std::string_view> present;
    for (const auto& [offset, record] : scan->records) {
      if (offset.value() != present.size() || present.size() >= topic.log.size() ||
          record.value != topic.log[present.size()]) {
        return fmt::format("B1: {} is restored with another record at {}", topic.name, present.size());
      }
      present.insert(*record.value);
    }
    for (const auto& [producer, records] : topic.sent) {
      for (const Record& record : records) {
        if (record.fate != Fate::kAcknowledged || record.known_ms >= since_ms || present.contains(record.payload))
          continue;
        return fmt::format("B1: {} is restored without {}", topic.name, record.payload);
      }
    }
  }
  return {};
}

std::string TopicClients::check_topic(Topic& topic) {
  const auto log = read_log(topic.name);
  if (!log) return log.error().message();
  topic.log = *log;
  std::map<std::string, std::size_t> places;
  for (std::size_t i = 0; i < log->size(); ++i) {
    if (!places.emplace((*log)[i], i).second) return fmt::format("I10: {} is there twice", (*log)[i]);
  }
  std::set<std::string> known;
  for (const auto& [producer, records] : topic.sent) {
    std::size_t last = 0;
    bool first = true;
    for (const Record& record : records) {
      known.insert(record.payload);
      const auto place = places.find(record.payload);
      if (place == places.end()) {
        if (record.fate == Fate::kAcknowledged) {
          return fmt::format("I1: {} was acknowledged and is lost", record.payload);
        }
        continue;
      }
      if (record.offset && place->second != *record.offset) {
        return fmt::format("I4: {} was acknowledged at {} and stands at {}", record.payload, *record.offset,
                           place->second);
      }
      if (record.fate == Fate::kRefused) return fmt::format("{} was refused and is there", record.payload);
      // A record of unknown fate may still have been on its way when the next one was sent through another node.
      if (record.fate != Fate::kAcknowledged) continue;
      if (!first && place->second < last) return fmt::format("order: {} stands before its predecessor", record.payload);
      last = place->second;
      first = false;
    }
  }
  for (const std::string& payload : *log) {
    if (!known.contains(payload)) return fmt::format("{} was never sent", payload);
  }
  for (const std::string& payload : topic.taken) {
    if (!places.contains(payload)) return fmt::format("I4: {} was read and is not there", payload);
  }
  return {};
}

}  // namespace walrus::sim
