// An append that finds no memory throws, and leaves nothing staged. This is a separate test program, because it refuses
// allocations.
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <string>

#include "embedded/staging.h"

namespace {

thread_local std::size_t refused_from = SIZE_MAX;  // bytes

void* allocate(std::size_t size) {
  void* memory = size < refused_from ? std::malloc(size == 0 ? 1 : size) : nullptr;
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

}  // namespace

void* operator new(std::size_t size) { return allocate(size); }
void* operator new[](std::size_t size) { return allocate(size); }
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete[](void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }
void operator delete[](void* memory, std::size_t) noexcept { std::free(memory); }

namespace walrus::embedded {
namespace {

TEST(WantOfMemory, LeavesNothingOfAnAppend) {
  const std::string value(256 << 10, 'x');
  const std::array records{NewRecord{"small", {}, 0}, NewRecord{value, {}, 0}};
  const auto small = std::span(records).first(1);
  for (const std::uint64_t before : {0, 1}) {
    Staging staging(16 << 20);
    TopicStaging topic;
    if (before == 1) {
      ASSERT_TRUE(staging.add(nullptr, topic, small, true, Staging::WhenFull::kWait));
    }
    refused_from = value.size();
    EXPECT_THROW((void)staging.add(nullptr, topic, records, true, Staging::WhenFull::kWait), std::bad_alloc);
    refused_from = SIZE_MAX;
    const auto added = staging.add(nullptr, topic, small, true, Staging::WhenFull::kWait);
    ASSERT_TRUE(added);
    EXPECT_EQ(added->offset, Offset(before));
    const RoundPtr round = staging.take();
    ASSERT_EQ(round->batches().size(), 1u);
    EXPECT_EQ(round->batches().front()->builder.records(), before + 1);
  }
}

}  // namespace
}  // namespace walrus::embedded
