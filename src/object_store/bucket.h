// A bucket holds objects by key. An object is written whole and never changed; reads and listings show every completed
// write. Keys are relative to the bucket's prefix. open.h has the real ones, tests/fakes/sim_bucket.h a simulated one.
//
// Failure: kNotFound for a missing object, kUnavailable where a retry may help, other codes where an operator has to. A
// put or a removal that has failed may still take effect, at any later time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "io/flow.h"
#include "io/loop.h"

namespace walrus::object_store {

inline constexpr std::size_t kMaxObjectBytes = std::size_t{1} << 30;
inline constexpr std::size_t kKeysPerPage = 1'000;

struct Request {
  enum class Kind : std::uint8_t { kGet, kPut, kRemove, kList };
  Kind kind;
  std::string key;             ///< kList: a prefix that is empty or ends with a slash
  SharedBytes body = {};       ///< kPut
  std::uint64_t position = 0;  ///< kGet
  std::size_t size = 0;        ///< kGet: exactly this many bytes; 0: the whole object
  std::string after = {};      ///< kList: Response::next of the page before
  bool shallow = false;        ///< kList: a folder's name, with its slash, may stand for all the keys in it
  bool uncached = false;       ///< kGet: from the storage itself, and not from a cache of this machine
};

struct Response {
  SharedBytes body = {};
  std::vector<std::string> keys = {};               ///< the keys of one folder are adjacent
  std::map<std::string, std::uint64_t> sizes = {};  ///< of the objects among `keys`
  std::string next = {};                            ///< empty on the last page
};

/// Blocking; any thread, and several at once. Removing a missing object succeeds.
class Backend {
 public:
  virtual ~Backend() = default;
  virtual Result<Response> execute(const Request& request) = 0;
  /// Calls in flight, and later ones, fail soon.
  virtual void interrupt() {}
};

/// A bucket as one loop sees it. Loop thread only.
class Bucket {
 public:
  using Done = std::move_only_function<void(Result<Response>)>;

  virtual ~Bucket() = default;
  virtual void submit(Request request, Done done) = 0;
  /// Runs `work` on another thread, if there is one, and then `done` on this one.
  virtual void submit_work(io::Task work, io::Task done) {
    work();
    done();
  }

  // Steps of a flow.
  io::Flow<Result<Response>> call(Request request);
  io::Flow<Result<SharedBytes>> get(std::string key, std::uint64_t position = 0, std::size_t size = 0);
  io::Flow<Status> put(std::string key, std::string body);
  /// Removes the objects, a few at a time.
  io::Flow<Status> remove(std::vector<std::string> keys);
  /// All pages, sorted. kTooLarge beyond a million keys.
  io::Flow<Result<std::vector<std::string>>> list(std::string prefix) { return list_pages(std::move(prefix), false); }
  /// The names of the folders at the top, without their slashes. A folder may be empty.
  io::Flow<Result<std::vector<std::string>>> top_folders();
  /// For work that grows with the metadata, such as encoding a checkpoint. It may outlive the flow, so it has to own
  /// what it uses.
  template <class Work>
  io::Flow<std::invoke_result_t<Work>> compute(Work work) {
    const auto result = std::make_shared<std::optional<std::invoke_result_t<Work>>>();
    co_await io::completion<void>([&](auto done) {
      submit_work([result, work = std::move(work)]() mutable { result->emplace(work()); }, std::move(done));
    });
    co_return std::move(**result);
  }

 private:
  io::Flow<Result<std::vector<std::string>>> list_pages(std::string prefix, bool shallow);
};

/// For a program without a loop: each request completes within its call.
class BlockingBucket : public Bucket {
 public:
  explicit BlockingBucket(Backend& backend) : backend_(backend) {}
  void submit(Request request, Done done) override { done(backend_.execute(request)); }

  /// REQUIRES: the flow awaits nothing but a BlockingBucket.
  template <class T>
  static T run(io::Flow<T> flow) {
    std::optional<T> result;
    io::RunningFlow running;
    running.start(
        [](io::Flow<T> inner, std::optional<T>& to) -> io::Flow<> { to = co_await inner; }(std::move(flow), result));
    WALRUS_ASSERT(result.has_value());
    return *std::move(result);
  }

 private:
  Backend& backend_;
};

}  // namespace walrus::object_store
