#include "io/fetch_reads.h"

#include <gtest/gtest.h>

#include <list>
#include <memory>

#include "base/limits.h"

namespace walrus::io {
namespace {

std::size_t reads_that_fit(FetchReads& reads) {
  std::list<FetchReads::Read> begun;
  while (!reads.is_full()) begun.emplace_back(&reads);
  return begun.size();
}

TEST(FetchReads, AreFewerWhileBatchesAreOversized) {
  const auto reads = std::make_shared<FetchReads>(12 * limits::kMiB);
  reads->note_batch(limits::kMiB);
  EXPECT_EQ(reads_that_fit(*reads), 12U);
  reads->note_batch(4 * limits::kMiB);
  EXPECT_EQ(reads_that_fit(*reads), 3U);
  reads->note_batch(16 * limits::kMiB);
  EXPECT_EQ(reads_that_fit(*reads), 1U);
  for (int i = 0; i < 16; ++i) reads->note_batch(100);
  EXPECT_EQ(reads_that_fit(*reads), 12U);
}

}  // namespace
}  // namespace walrus::io
