// Marks a rare branch that the simulator has to reach, so that a change which makes it unreachable there is noticed:
//
//   code_probe<"a marker is written after a failover">(segment_is_new);
//
// ./dev ci --full fails if no seed reaches one (./dev sim --probes). Each probe of a program is listed before main()
// begins, whether or not it ever runs. It costs one addition, so it does not belong on a path that every request takes.
// Any thread.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace walrus {

struct CodeProbe {
  explicit CodeProbe(std::string_view its_name) noexcept : name(its_name), next(std::exchange(first, this)) {}

  static inline CodeProbe* first = nullptr;
  const std::string_view name;
  CodeProbe* const next;
  std::atomic<std::uint64_t> hits = 0;
};

template <std::size_t kSize>
struct CodeProbeName {
  // NOLINTNEXTLINE(google-explicit-constructor,modernize-avoid-c-arrays): made from a string literal
  constexpr CodeProbeName(const char (&literal)[kSize]) { std::ranges::copy(literal, text.begin()); }
  std::array<char, kSize> text = {};
};

template <CodeProbeName kName>
inline CodeProbe code_probe_named(kName.text.data());

template <CodeProbeName kName>
void code_probe(bool reached = true) {
  if (reached) code_probe_named<kName>.hits.fetch_add(1, std::memory_order_relaxed);
}

}  // namespace walrus
