#include "mirror/record_reads.h"

#include <chrono>
#include <memory>
#include <utility>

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
  struct Responses {
    std::vector<std::optional<Offset>> ends;
    std::size_t missing = 0;
  };
  const auto responses =
      std::make_shared<Responses>(std::vector<std::optional<Offset>>(partitions.size()), partitions.size());
  io::Timer timeout;
  co_await io::completion<void>([&](auto done) {
    timeout = context.loop.after(partitions.empty() ? io::Duration() : limits::kCallTimeout, done);
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      context.reader.await_appended(*partitions[i], version, [responses, i, done](const Result<Offset>& end) {
        if (end) responses->ends[i] = *end;
        if (--responses->missing == 0) done();
      });
    }
  });
  co_return responses->ends;
}

}  // namespace walrus::mirror
