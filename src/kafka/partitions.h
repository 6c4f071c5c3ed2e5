// How Kafka's topics and partitions lie in our logs: partition 0 of `logs` is the log `logs`, partition n the log
// `logs#n`. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kafka/api.h"
#include "kafka/errors.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// Kafka allows fewer names than the text protocol. Topics with other names are not shown to Kafka clients.
bool valid_topic(std::string_view name);

/// The log of a partition; null when there is none.
metadata::TopicPtr find_log(const metadata::View& view, std::string_view topic, std::int32_t partition);

/// The same for a request that wants to do `operation` there. The error is the same whether there is such a topic or
/// not, for who may not do it.
struct FoundLog {
  metadata::TopicPtr log;
  KafkaError error = KafkaError::kNone;
  explicit operator bool() const { return log != nullptr; }
  const metadata::TopicInfo* operator->() const { return log.get(); }
  const metadata::TopicInfo& operator*() const { return *log; }
};
FoundLog find_log(const Caller& caller, metadata::Operation operation, const metadata::View& view,
                  std::string_view topic, std::int32_t partition);

/// Kafka's leader epoch of the record at `offset`: the number of its segment, since each segment has one leader.
std::int32_t leader_epoch(const metadata::TopicInfo& log, Offset offset);
/// The present one.
std::int32_t leader_epoch(const metadata::TopicInfo& log);

}  // namespace walrus::kafka
