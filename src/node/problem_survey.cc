#include "node/problem_survey.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace walrus::node {
namespace {

constexpr auto kSurveyTimeout = std::chrono::milliseconds(200);

}  // namespace

void ProblemSurvey::get(Done done) {
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  timeout_ = loop_.after(kSurveyTimeout, [this] { finish(); });
  for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
    if (shards_[shard].awaited_since) continue;
    shards_[shard].awaited_since = loop_.now();
    ask_(shard, guard_.wrap([this, shard](Problems problems) {
      shards_[shard] = {.problems = std::move(problems), .awaited_since = std::nullopt};
      if (std::ranges::none_of(shards_, [](const Answer& one) { return one.awaited_since.has_value(); })) finish();
    }));
  }
}

void ProblemSurvey::finish() {
  timeout_.cancel();
  Problems all;
  for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
    const auto& [problems, awaited_since] = shards_[shard];
    all.add(problems);
    if (!awaited_since || loop_.now() - *awaited_since < kProblemAfter) continue;
    all.add({ProblemKind::kNotResponding, fmt::format("the thread of shard {} does not respond", shard),
             "It probably waits for the disk. Check that, and restart the node if it stays so."});
  }
  for (Done& done : std::exchange(waiting_, {})) done(all);
}

}  // namespace walrus::node
