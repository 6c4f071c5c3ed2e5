// The result of an inspection, for people and as JSON. Pure.
#pragma once

#include <nlohmann/json.hpp>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "storage/inspect.h"

namespace walrus::cli {

struct ListedBatch {
  storage::BatchHeader header;
  std::uint64_t position = 0;
};

struct NodeInspection {
  std::string directory;
  bool running = false;  ///< a walrusd holds the directory's lock: a write in flight may look cut off
  bool verified = false;
  double seconds = 0;
  storage::Inspection found;
  std::vector<std::string> missing = {};          ///< records that the node should have (inspect_metadata.h)
  std::vector<std::vector<ListedBatch>> batches;  ///< by segment, as in `found`; empty unless asked for

  bool damaged() const { return found.damaged() || !missing.empty(); }
};

std::string inspect_text(const NodeInspection& node);
nlohmann::ordered_json inspect_json(const NodeInspection& node);

}  // namespace walrus::cli
