// Decides when a detached node closes the connection of a client that asks it for the way (docs/internals/adr/0077).
//
// Clients ask the broker that they have used last, so only a disconnect makes them ask another one. But librdkafka
// waits longer after each disconnect, and there may be no other broker. So a client that keeps coming back may stay.
// The shards of a node share the object; any thread.
#pragma once

#include <algorithm>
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
  /// librdkafka picks a broker at random, so it may come back although there are others.
  static constexpr unsigned kMaxCloses = 4;
  /// A new client first has to connect to another broker: kcat exits when its only connection ends.
  static constexpr std::chrono::milliseconds kTimeToConnect{300};

  struct Client {
    std::string_view address;
    std::string_view id;
    io::TimePoint connected_at;
  };

  /// True if the connection is to be closed. Clients that cannot be told apart may stay until kStayTime is over.
  bool decide(const Client& client, io::TimePoint detached_at, io::TimePoint now) {
    if (now - client.connected_at < kTimeToConnect) return false;
    Closes& closes = closes_[(crc32c(client.address) ^ crc32c(client.id)) % closes_.size()];
    const unsigned count = now < closes.forgotten_at.load() ? closes.count.load() : 0;
    const bool is_new = client.connected_at >= detached_at && now - client.connected_at < kStayTime;
    if (is_new && count >= kMaxCloses) return false;
    closes.count = std::min(count + 1, kMaxCloses);  // a race between shards costs one more close
    closes.forgotten_at = now + kStayTime;
    return true;
  }

 private:
  struct Closes {
    std::atomic<unsigned> count = 0;
    std::atomic<io::TimePoint> forgotten_at = io::TimePoint();
  };
  std::array<Closes, 1'024> closes_;  // by the hash of a client
};

}  // namespace walrus::kafka
