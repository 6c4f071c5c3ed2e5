// The one function that judges a cluster's health, for `walrus-cli status` and `top`, the console, the HTTP API and the
// gauges (docs/internals/adr/0073). It needs no Raft leader. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "health/facts.h"
#include "health/finding.h"

namespace walrus::health {

/// What the caller has learned by asking the nodes.
struct Survey {
  struct Answer {
    NodeFacts facts;
    std::int64_t clock_ahead_ms = 0;  ///< of the caller's clock
    bool was_named = false;           ///< the operator has asked for this node, so its cluster is the one to judge
  };
  struct Failure {
    NodeId node = {};  ///< the caller knows either this or the address
    std::string address = {};
    std::string cause = {};
    bool refused = false;  ///< the node runs, but does not tell this caller
  };
  std::vector<Answer> answers = {};
  std::vector<Failure> failures = {};
  std::string caller = "this machine";

  /// The answer whose facts about the cluster count. Null if there is none.
  const NodeFacts* newest() const;
};

struct Verdict {
  std::vector<Finding> findings = {};  ///< the most severe first
  std::optional<Tolerance> tolerance = {};

  /// There are at most warnings.
  bool well() const;
  /// "All is well", "All is well for now, with 1 warning" or "2 problems".
  std::string summary() const;
};

Verdict judge(const Survey& survey);

/// How far a node's clock was ahead of the caller's at least, given when the caller asked and had the answer.
std::int64_t clock_ahead_ms(std::int64_t clock_ms, std::int64_t asked_ms, std::int64_t answered_ms);

/// "1 node, or any one rack"
std::string tolerance_text(const Tolerance& tolerance);
nlohmann::ordered_json tolerance_json(const std::optional<Tolerance>& tolerance);
/// The schema Health of docs/reference/openapi.json.
nlohmann::ordered_json verdict_json(const Verdict& verdict);

}  // namespace walrus::health
