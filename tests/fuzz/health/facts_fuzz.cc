// Any reply to METRICS is either refused or judged, and the findings are in the order of their severity.
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>

#include "base/assert.h"
#include "health/judge.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const auto facts = health::parse_facts({reinterpret_cast<const char*>(data), size});
  if (!facts) return 0;
  const health::Verdict verdict = health::judge({.answers = {{*facts}}});
  WALRUS_ASSERT(std::ranges::is_sorted(verdict.findings, {}, [](const auto& one) { return one.kind.severity; }));
  WALRUS_ASSERT(health::verdict_json(verdict).at("findings").size() == verdict.findings.size());
  return 0;
}
