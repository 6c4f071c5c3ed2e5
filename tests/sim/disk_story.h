// The fixture of the tests in which disks fill, fail and rot. It knows what each topic has acknowledged.
#pragma once

#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/health_checks.h"
#include "tests/sim/text_client.h"

namespace walrus::sim {

class DiskStory {
 protected:
  DiskStory(std::uint64_t seed, std::uint32_t nodes, std::uint64_t segment_entries,
            object_store::SimBucket* bucket = nullptr)
      : cluster_({.seed = seed,
                  .nodes = nodes,
                  .replication_factor = nodes,
                  .segment_entries = segment_entries,
                  .bucket = bucket,
                  .frequent_snapshots = true}) {}

  bool form() {
    return cluster_.form() && soon([this] { return cluster_.newest_view()->level() == metadata::kKnownLevel; });
  }
  std::string request(const std::string& text) {
    const std::vector<NodeId> up = cluster_.up();
    return ask(cluster_, up[++requests_ % up.size()], text);
  }
  std::string put(const std::string& topic, std::size_t bytes = 20) {
    std::string value = fmt::format("record-{}-", requests_);
    const std::string head = value;
    value.resize(bytes, 'x');
    std::string reply = request("PUT " + topic + " " + value);
    if (reply == "OK") acknowledged_[topic].push_back(head);
    return reply;
  }
  /// The beginning of the value of the topic's last acknowledged record.
  const std::string& last_acknowledged(const std::string& topic) const { return acknowledged_.at(topic).back(); }
  const std::string& acknowledged_record(const std::string& topic, std::size_t number) const {
    return acknowledged_.at(topic).at(number);
  }
  bool soon(const std::function<bool()>& condition, io::Duration limit = std::chrono::seconds(20)) {
    for (const io::TimePoint end = cluster_.world().now() + limit; !condition();) {
      if (cluster_.world().now() > end) return false;
      cluster_.world().run_for(std::chrono::milliseconds(100));
    }
    return true;
  }
  /// The acknowledged records that a reader from `offset` on does not get in their order, in words.
  std::string unread(const std::string& topic, std::size_t offset = 0) {
    const std::vector<std::string>& wanted = acknowledged_[topic];
    for (std::size_t found = offset; found < wanted.size();) {
      const std::string reply = request(fmt::format("FETCH {} {}", topic, offset));
      const auto values = reply.starts_with("OK") ? values_of(reply) : std::vector<std::string>();
      if (values.empty()) return fmt::format("{} of {}: {}", found, wanted.size(), reply.substr(0, 200));
      offset += values.size();
      for (const std::string& value : values) {
        found += found < wanted.size() && value.starts_with(wanted[found]) ? 1 : 0;
      }
    }
    return {};
  }

  void expect_readable(const std::string& topic) {
    EXPECT_TRUE(soon([&] { return unread(topic).empty(); })) << topic << ": " << unread(topic) << told();
  }
  void expect_writable(const std::string& topic) {
    EXPECT_TRUE(soon([&] { return put(topic) == "OK"; })) << topic << ": " << put(topic) << told();
  }
  void expect_named(ProblemKind kind, const std::string& topic) {
    EXPECT_TRUE(soon([&] { return health_of(cluster_).names(kind, topic); })) << topic << told();
  }
  void expect_well() {
    EXPECT_TRUE(soon([&] { return health_of(cluster_).well(); }, std::chrono::seconds(40))) << told();
  }
  std::string told() { return "\n" + health_of(cluster_).text() + cluster_.open_segments(); }
  std::string advice() {
    std::string all;
    for (const Health health = health_of(cluster_); const Problem& problem : health.problems.list()) {
      all += problem.advice;
    }
    return all;
  }
  void trim_exactly(const std::string& topic, std::uint64_t before) {
    metadata::Command command;
    command.mutable_trim_topic()->set_topic_id(partition(topic)->id.value());
    command.mutable_trim_topic()->set_before(before);
    command.mutable_trim_topic()->set_exact(true);
    cluster_.node(NodeId(1))->metadata().client().propose(command, [](const auto&) {});
  }

  void restart(NodeId node) {
    const Status started = cluster_.try_restart(node);
    ASSERT_TRUE(started) << started.error().message();
  }
  /// The records of the open segment are then in its file, and in no WAL.
  void stop_cleanly(NodeId id) {
    cluster_.node(id)->stop();
    ASSERT_TRUE(soon([&] { return cluster_.node(id)->has_stopped(); }));
    cluster_.kill_process(id);
  }
  void scrub(NodeId id) {
    ASSERT_THAT(ask(cluster_, id, "SCRUB"), "OK");
    ASSERT_TRUE(soon([&] { return !cluster_.node(id)->scrub().running(); }));
  }
  std::uint64_t damage_found(NodeId id) { return cluster_.node(id)->repair_counters().damage_found; }
  std::size_t acknowledged(const std::string& topic) const { return acknowledged_.at(topic).size(); }
  metadata::PartitionPtr partition(const std::string& name) const {
    return cluster_.newest_view()->find_partition(name);
  }
  /// Includes deleted segments.
  std::uint64_t segments_made(const std::string& topic) const { return partition(topic)->last().id.value(); }

  SimCluster cluster_;

 private:
  std::map<std::string, std::vector<std::string>> acknowledged_;
  std::size_t requests_ = 0;
};

}  // namespace walrus::sim
