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

io::Flow<Result<std::vector<std::string>>> Bucket::list_pages(std::string prefix, bool shallow) {
  constexpr std::size_t kMaxPages = 1'000;
  std::vector<std::string> keys;
  Response page;
  for (std::size_t pages = 0; pages < kMaxPages; ++pages) {
    WALRUS_CO_ASSIGN(
        page, co_await call({.kind = Request::Kind::kList, .key = prefix, .after = page.next, .shallow = shallow}));
    keys.insert(keys.end(), page.keys.begin(), page.keys.end());
    if (!page.next.empty()) continue;
    std::ranges::sort(keys);
    co_return keys;
  }
  co_return fail(ErrorCode::kTooLarge, "too many objects below " + prefix);
}

io::Flow<Result<std::vector<std::string>>> Bucket::top_folders() {
  WALRUS_CO_ASSIGN(const auto keys, co_await list_pages("", true));
  std::vector<std::string> folders;
  for (const std::string& key : keys) {
    if (!key.contains('/')) continue;
    std::string folder = key.substr(0, key.find('/'));
    if (folders.empty() || folders.back() != folder) folders.push_back(std::move(folder));
  }
  co_return folders;
}

}  // namespace walrus::object_store
