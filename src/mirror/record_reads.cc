#include "mirror/record_reads.h"

#include <chrono>
#include <memory>
#include <utility>

#include "io/flow_set.h"
#include "mirror/batch_converter.h"
#include "mirror/pacer.h"
#include "storage/transaction_batch.h"

namespace walrus::mirror {

io::Flow<Result<Digests>> digests_at_source(io::Loop& loop, const kafka::FetchResponse::Partition& fetched,
                                            Offset first, Offset enough) {
  constexpr std::uint64_t kMaxDigestedBytes = 8 * limits::kMiB;  // decompressed
  Pacer pacer(loop);
  BatchConverter converter(fetched, first, /*may_skip=*/true);
  for (std::uint64_t total = 0; total < kMaxDigestedBytes && converter.end() < enough;) {
    const std::uint64_t bytes = converter.step();
    if (bytes == 0) break;
    total += bytes;
    if (pacer.should_yield(bytes)) co_await pacer.next_turn();
  }
  Digests digests{.end = first, .is_compacted = converter.found_removed()};
  for (ConvertedBatch& batch : converter.take_batches()) {
    WALRUS_CO_ASSIGN(const std::size_t bytes, digests.add(SharedBytes(std::move(batch.bytes))));
    if (pacer.should_yield(bytes)) co_await pacer.next_turn();
  }
  if (digests.end == first && converter.error()) co_return fail(ErrorCode::kUnavailable, *converter.error());
  co_return digests;
}

io::Flow<std::vector<Result<broker::PartitionReader::Part>>> read_copies(Context& context, std::vector<CopyRead> reads,
                                                                         Isolation isolation) {
  const auto reading = std::make_shared<const int>();
  const broker::PartitionReader::Bounds bounds{
      .max_bytes = 8 * limits::kMiB, .max_wait = std::chrono::seconds(1), .isolation = isolation};
  auto parts = co_await io::completion<std::vector<Result<broker::PartitionReader::Part>>>(
      [&](auto done) { context.reader.read(std::move(reads), bounds, reading, std::move(done)); });
  for (auto& part : parts) {
    if (part) storage::empty_aborted(std::move(part->aborted), part->batches);
  }
  co_return parts;
}

io::Flow<std::vector<std::optional<Offset>>> await_ends(Context& context,
                                                        std::span<const metadata::PartitionPtr> partitions,
                                                        metadata::Version version) {
  const auto ask = [&](std::size_t i) {
    return io::with_timeout(context.loop, limits::kCallTimeout, context.reader.await_appended(partitions[i], version));
  };
  std::vector<std::optional<Offset>> ends;
  ends.reserve(partitions.size());
  for (const auto& end : co_await io::when_all<std::optional<Result<Offset>>>(partitions.size(), ask)) {
    ends.push_back(end && *end ? std::optional(**end) : std::nullopt);
  }
  co_return ends;
}

}  // namespace walrus::mirror
