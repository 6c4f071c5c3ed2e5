// Decides when a detached node closes the connection of a client that asks it for the way (docs/internals/adr/0077).
//
// Clients ask the broker that they have used last, so only a disconnect makes them ask another one. But librdkafka
// waits longer after each disconnect, and there may be no other broker. So a client that comes back stays for a while.
// The shards of a node share the object; any thread.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <string_view>

#include "base/crc32c.h"
#include "io/loop.h"

namespace walrus::kafka {

class SentAway {
 public:
  /// Longer than librdkafka's reconnect.backoff.max.ms, after which it starts with short waits again.
  static constexpr std::chrono::seconds kStayTime{15};

  struct Client {
    std::string_view address;
    std::string_view id;
    io::TimePoint connected_at;
  };

  /// True if the connection is to be closed. Clients that cannot be told apart may stay until kStayTime is over.
  bool decide(const Client& client, io::TimePoint detached_at, io::TimePoint now) {
    auto& stays_until = stays_until_[(crc32c(client.address) ^ crc32c(client.id)) % stays_until_.size()];
    const bool has_come_back = client.connected_at >= detached_at && now < stays_until.load();
    if (has_come_back && now - client.connected_at < kStayTime) return false;
    stays_until = now + kStayTime;
    return true;
  }

 private:
  std::array<std::atomic<io::TimePoint>, 1'024> stays_until_{};  // by the hash of a client
};

}  // namespace walrus::kafka
