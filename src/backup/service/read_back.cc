#include "backup/service/read_back.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "backup/format/upload_check.h"

namespace walrus::backup {
namespace {

constexpr int kReadBackAttempts = 3;
constexpr auto kReadBackPause = std::chrono::milliseconds(20);
constexpr std::size_t kReadBacksAtOnce = 8;
/// The blocks in flight take this share of the size of a shard's download cache.
constexpr std::size_t kReadBackCacheShare = 8;

object_store::Request uncached_read(const Extent& extent) {
  return {.kind = object_store::Request::Kind::kGet,
          .key = extent.key,
          .position = extent.position,
          .size = extent.size,
          .uncached = true};
}

Result<SharedBytes> checked_body(const Context& context, const Extent& extent,
                                 const Result<object_store::Response>& response) {
  if (!response) return fail(response.error());
  context.counters.downloaded_bytes += response->body.size();
  WALRUS_TRY(check_extent(extent, response->body.view()));
  return response->body;
}

/// Gives the bytes or the damage. The outer error is that of the bucket.
io::Flow<Result<Result<SharedBytes>>> read_until_certain(const Context& context, Extent extent) {
  for (int attempts = 1;; ++attempts) {
    Result<SharedBytes> bytes = checked_body(context, extent, co_await context.bucket.call(uncached_read(extent)));
    if (!bytes && !is_fault_of_object(bytes.error())) co_return fail(bytes.error());
    if (!bytes && attempts < kReadBackAttempts) {
      co_await io::delay(context.loop, kReadBackPause);
      continue;
    }
    if (!bytes) {
      const auto marker = co_await context.bucket.get(marker_key(context.metadata.view()->backup().state.timeline()));
      if (!marker) co_return fail(ErrorCode::kUnavailable, marker.error().message());
    }
    co_return Result<Result<SharedBytes>>(std::in_place, std::move(bytes));
  }
}

/// An extent, and what its damage would mean.
using ExtentToRead = std::pair<Extent, UploadDamage>;

io::Flow<Result<std::optional<UploadDamage>>> first_damage_among(const Context& context,
                                                                 std::vector<ExtentToRead> extents) {
  const auto responses = co_await io::gather<Result<object_store::Response>>(
      extents.size(),
      [&](std::size_t i, auto done) { context.bucket.submit(uncached_read(extents[i].first), std::move(done)); });
  for (std::size_t i = 0; i < extents.size(); ++i) {
    auto& [extent, damage] = extents[i];
    if (checked_body(context, extent, responses[i])) continue;
    WALRUS_CO_ASSIGN(const Result<SharedBytes> bytes, co_await read_until_certain(context, extent));
    if (bytes) continue;
    damage.error = bytes.error();
    co_return std::move(damage);
  }
  co_return std::nullopt;
}

}  // namespace

io::Flow<Result<std::optional<UploadDamage>>> find_damage(const Context& context, const metadata::SegmentInfo& segment,
                                                          Offset from, Offset to, io::RateLimit* limit) {
  const metadata::Upload& upload = *segment.upload;
  const Offset end = segment.uploaded_end();
  WALRUS_CO_ASSIGN(const Result<SharedBytes> stored, co_await read_until_certain(context, Extent::index_of(upload)));
  const Result<UploadIndex> index = stored ? read_index(upload, *stored) : fail(stored.error());
  if (!index) co_return UploadDamage{std::max(from, segment.base), end, upload.version(), std::nullopt, index.error()};

  // A restore or a truncation may have cut the segment, so that it ends before its index does.
  const Offset last = std::min(end, to);
  const std::size_t blocks = last > segment.base ? index->find(Offset(last.value() - 1)) + 1 : 0;
  std::size_t next = from < last ? index->find(from) : blocks;
  do {
    std::vector<ExtentToRead> extents;
    std::size_t bytes = 0;
    for (; next < blocks && extents.size() < kReadBacksAtOnce; ++next) {
      if (bytes > context.options.cache_bytes / kReadBackCacheShare) break;
      const Block block = (*index)[next];
      const Offset base = next > 0 ? (*index)[next - 1].end : segment.base;
      const std::uint64_t version = block.number == 0 ? upload.version() : block.version;
      extents.emplace_back(block.extent(upload), UploadDamage{base, std::min(block.end, end), version, *index, {}});
      bytes += block.size;
    }
    if (next == blocks && last == end && upload.producers_bytes() > 0) {
      extents.emplace_back(Extent::producers_of(upload), UploadDamage{end, end, upload.version(), *index, {}});
    }
    WALRUS_CO_ASSIGN(std::optional<UploadDamage> damage, co_await first_damage_among(context, std::move(extents)));
    if (damage) co_return damage;
    if (limit != nullptr) co_await io::delay(context.loop, limit->charge(bytes, context.loop.now()));
  } while (next < blocks);
  co_return std::nullopt;
}

}  // namespace walrus::backup
