#include "object_store/bucket.h"

#include <algorithm>

namespace walrus::object_store {

io::Flow<Result<Response>> Bucket::call(Request request) {
  co_return co_await io::completion<Result<Response>>([&](auto done) { submit(std::move(request), std::move(done)); });
}

io::Flow<Result<SharedBytes>> Bucket::get(std::string key, std::uint64_t position, std::size_t size) {
  WALRUS_CO_ASSIGN(
      Response response,
      co_await call({.kind = Request::Kind::kGet, .key = std::move(key), .position = position, .size = size}));
  co_return std::move(response.body);
}

io::Flow<Status> Bucket::put(std::string key, std::string body) {
  WALRUS_CO_TRY(
      co_await call({.kind = Request::Kind::kPut, .key = std::move(key), .body = SharedBytes(std::move(body))}));
  co_return Status();
}

io::Flow<Status> Bucket::remove(std::vector<std::string> keys) {
  constexpr std::size_t kAtOnce = 8;
  for (std::size_t first = 0; first < keys.size(); first += kAtOnce) {
    const auto results =
        co_await io::gather<Result<Response>>(std::min(kAtOnce, keys.size() - first), [&](std::size_t i, auto done) {
          submit({.kind = Request::Kind::kRemove, .key = keys[first + i]}, std::move(done));
        });
    for (const Result<Response>& result : results) WALRUS_CO_TRY(result);
  }
  co_return Status();
}

io::Flow<Result<std::vector<std::string>>> Bucket::list(std::string prefix) {
  constexpr std::size_t kMaxPages = 1'000;
  std::vector<std::string> keys;
  Response page;
  for (std::size_t pages = 0; pages < kMaxPages; ++pages) {
    WALRUS_CO_ASSIGN(page, co_await call({.kind = Request::Kind::kList, .key = prefix, .after = page.next}));
    keys.insert(keys.end(), page.keys.begin(), page.keys.end());
    if (!page.next.empty()) continue;
    std::ranges::sort(keys);
    co_return keys;
  }
  co_return fail(ErrorCode::kTooLarge, "too many objects below " + prefix);
}

}  // namespace walrus::object_store
