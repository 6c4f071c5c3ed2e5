// The records and bytes that this node's clients have written and read, by topic.
//
// Every active topic has a rate. Only the first `max_listed` have totals of their own, which become Prometheus series;
// the others add up in one. A topic is forgotten after an idle hour, or when it is deleted. Pure; one thread.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/counters.h"
#include "io/loop.h"
#include "metadata/state/view.h"
#include "stats/history.h"

namespace walrus::stats {

class TopicTraffic {
 public:
  using Rates = std::array<float, kTrafficColumns>;
  struct Topic {
    std::optional<Traffic> total = {};  ///< since the topic got totals of its own
    Traffic since_tick = {};
    Rates rates = {};  ///< between the last two ticks
    io::TimePoint active = {};
  };

  explicit TopicTraffic(std::size_t max_listed) : max_listed_(max_listed) {}

  void add(const std::string& topic, const Traffic& traffic, io::TimePoint now);
  void tick(const metadata::View& view, io::TimePoint now, double seconds);

  const std::map<std::string, Topic, std::less<>>& topics() const { return topics_; }
  const Traffic& unlisted() const { return unlisted_; }
  std::size_t unlisted_topics() const { return topics_.size() - listed_; }

 private:
  const std::size_t max_listed_;
  std::map<std::string, Topic, std::less<>> topics_;
  std::size_t listed_ = 0;
  Traffic unlisted_;
};

TopicTraffic::Rates rates_of(const Traffic& traffic, double seconds);

}  // namespace walrus::stats
