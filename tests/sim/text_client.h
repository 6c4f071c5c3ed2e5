// Requests of the text protocol to a simulated node, and their replies as text.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/assert.h"
#include "protocol/record.h"
#include "protocol/text.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

struct Sink : text::ReplySink {
  void on_reply(std::uint64_t, const text::Reply& answer) override {
    using Kind = text::Reply::Kind;
    text = answer.kind == Kind::kError ? "ERR " : "OK";
    if (answer.kind != Kind::kOk) *text += answer.payload;
    for (const SharedBytes& piece : answer.body) *text += piece.view();
  }
  void flush() override {}
  std::optional<std::string> text;
};

inline std::shared_ptr<Sink> submit(SimCluster& cluster, NodeId node, const std::string& text) {
  const auto request = protocol::parse_request(text);
  WALRUS_ASSERT(request.has_value(), text);
  auto sink = std::make_shared<Sink>();
  cluster.node(node)->requests().submit(*request, sink, 0);
  cluster.node(node)->requests().flush();
  return sink;
}

inline std::string ask(SimCluster& cluster, NodeId node, const std::string& text,
                       io::Duration timeout = std::chrono::seconds(30)) {
  const auto sink = submit(cluster, node, text);
  cluster.world().run_until([&] { return sink->text.has_value(); }, timeout);
  return sink->text.value_or("ERR nothing");
}

inline NodeId leader_of(const SimCluster& cluster, const std::string& topic) {
  return cluster.newest_view()->find_partition(topic)->last().leader;
}

inline std::vector<std::string> values_of(std::string_view answer) {
  std::vector<std::string> values;
  answer.remove_prefix(std::min(answer.find('\n'), answer.size() - 1) + 1);
  while (!answer.empty()) {
    const auto record = protocol::take_record(answer);
    if (!record) break;
    values.emplace_back(record->value);
  }
  return values;
}

}  // namespace walrus::sim
