// How one shard calls another. Each name, of a partition or a group, belongs to one shard, whose state is touched by
// its own loop alone:
//
//   const Status done = co_await directory.call_owner<Status>(loop, name, [](Broker& broker, auto respond) {
//     broker.something(std::move(respond));
//   });
//
// Code that is no flow uses post_to_owner() and on_loop().
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/partition_name.h"
#include "io/flow.h"
#include "io/loop.h"

namespace walrus::io {

/// A callback that any thread may run, once. It runs `done` with its arguments on `loop`.
auto on_loop(Loop& loop, auto done) {
  return [&loop, done = std::move(done)](auto... results) mutable {
    loop.post([done = std::move(done), ... results = std::move(results)]() mutable { done(std::move(results)...); });
  };
}

/// The `Service` of each shard of a node. Complete before the first loop runs, and unchanged from then on; any thread.
template <class Service>
struct ShardDirectory {
  struct Shard {
    Loop* loop = nullptr;
    Service* service = nullptr;
  };
  std::vector<Shard> shards;

  std::uint32_t shard_of(std::string_view name) const {
    return shards.size() == 1 ? 0 : shard_of_name(name, static_cast<std::uint32_t>(shards.size()));
  }

  /// Runs `task(service)` on the loop of the shard, never before this returns.
  void post(std::size_t shard, auto task) const {
    shards[shard].loop->post([service = shards[shard].service, task = std::move(task)]() mutable { task(*service); });
  }
  void post_to_owner(std::string_view name, auto task) const { post(shard_of(name), std::move(task)); }
  /// Each shard gets a copy of `task`.
  void post_to_all(const auto& task) const {
    for (std::size_t shard = 0; shard < shards.size(); ++shard) post(shard, task);
  }

  /// A step of a flow on `home`: runs `start(service, done)` on the loop of the shard, and gives the T that `done`
  /// gets. `start` runs even if the flow is cancelled meanwhile.
  template <class T>
  auto call(Loop& home, std::size_t shard, auto start) const {
    return completion<T>([this, &home, shard, start = std::move(start)](auto done) mutable {
      this->post(shard, [start = std::move(start), done = on_loop(home, std::move(done))](Service& service) mutable {
        start(service, std::move(done));
      });
    });
  }
  template <class T>
  auto call_owner(Loop& home, std::string_view name, auto start) const {
    return call<T>(home, shard_of(name), std::move(start));
  }
};

}  // namespace walrus::io
