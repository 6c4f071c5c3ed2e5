// The connections of a Client for calls that ask the server to wait. Replies come in the order of the requests, so each
// such call gets a connection to itself. They are made when needed and used again. Beyond the limit calls share them.
//
// Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <list>
#include <mutex>
#include <utility>

#include "channel.h"

namespace walrus::client {

class WaitingChannels {
 public:
  WaitingChannels(Options options, std::size_t most, const void* owner)
      : options_(std::move(options)), most_(most), owner_(owner) {}

  void submit(Call call);
  /// Ends the calls under way, as the end of a Channel does, and each that comes later.
  void close();

 private:
  struct Slot {
    Slot(const Options& options, const void* owner) : channel(options, owner) {}
    std::atomic<std::size_t> calls = 0;
    Channel channel;
  };

  Options options_;
  const std::size_t most_;
  const void* const owner_;
  std::mutex mutex_;
  std::list<Slot> slots_;
  bool closed_ = false;
};

}  // namespace walrus::client
