// SharedMap against std::map: random writes, with copies that must not change.
#include "metadata/state/shared_map.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "io/random.h"

namespace walrus::metadata {
namespace {

struct BothMaps {
  using Number = std::uint64_t;
  using Entries = std::vector<std::pair<Number, Number>>;
  SharedMap<Number, Number> map;
  std::map<Number, Number> model;

  void expect_equal(Number key) const {
    EXPECT_EQ(map.size(), model.size());
    EXPECT_EQ(Entries(map.begin(), map.end()), Entries(model.begin(), model.end()));
    EXPECT_EQ(Entries(map.lower_bound(key), map.end()), Entries(model.lower_bound(key), model.end()));
    EXPECT_EQ(Entries(map.upper_bound(key), map.end()), Entries(model.upper_bound(key), model.end()));
    ASSERT_EQ(map.find(key) != nullptr, model.contains(key));
    if (model.contains(key)) EXPECT_EQ(*map.find(key), model.at(key));
  }

  void expect_changes_since(const BothMaps& before) const {
    std::vector<std::pair<std::optional<Number>, Number>> expected, found;
    for (const auto& [key, value] : model) {
      const auto earlier = before.model.contains(key) ? std::optional(before.model.at(key)) : std::nullopt;
      if (earlier != value) expected.emplace_back(earlier, value);
    }
    map.each_changed(before.map, [&](const Number* earlier, Number value) {
      found.emplace_back(earlier != nullptr ? std::optional(*earlier) : std::nullopt, value);
    });
    EXPECT_EQ(found, expected);
  }
};

TEST(SharedMap, AgreesWithAMapWhileItGrowsAndShrinks) {
  constexpr std::uint64_t kKeys = 300;
  io::Random random(1);
  std::vector<BothMaps> copies(1);
  BothMaps now;
  for (int round = 0; round < 600 && !HasFailure(); ++round) {
    for (auto writes = random.below(50); writes > 0; --writes) {
      const std::uint64_t key = random.below(kKeys);
      if (round / 100 % 2 == 1 || random.chance(0.2)) {
        now.map.erase(key);
        now.model.erase(key);
      } else {
        now.map[key] = now.model[key] = random.next();
      }
    }
    const BothMaps& any = copies[random.below(copies.size())];
    now.expect_equal(random.below(kKeys + 1));
    any.expect_equal(random.below(kKeys + 1));
    now.expect_changes_since(any);
    now.expect_changes_since(copies.back());
    copies.push_back(now);
  }
}

}  // namespace
}  // namespace walrus::metadata
