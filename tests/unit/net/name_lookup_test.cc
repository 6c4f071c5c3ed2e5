#include "net/peer/name_lookup.h"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>

#include "io/asio_loop.h"

namespace walrus::net {
namespace {

TEST(NameLookup, ThatHangsHoldsUpNoOtherAndIsNotRepeatedMeanwhile) {
  io::AsioLoop loop("test");
  const auto name_server = std::make_shared<std::latch>(1);
  std::atomic<int> asked = 0;
  NameLookup slow(loop, [name_server, &asked](const std::string&, std::uint16_t port) {
    name_server->wait();
    return NameLookup::ask_system("127.0.0." + std::to_string(++asked), port);
  });
  NameLookup quick(loop);
  std::vector<std::string> found;
  const auto note = [&](const auto& endpoints) { found.push_back(endpoints->front().address().to_string()); };
  slow.start("node", 1, [](const auto&) { ADD_FAILURE() << "a later call has taken its place"; });
  slow.start("node", 1, [&](const auto& first) {
    note(first);
    slow.start("node", 1, [&](const auto& second) {
      note(second);
      loop.stop();
    });
  });
  quick.start("127.0.0.9", 1, [&](const auto& endpoints) {
    note(endpoints);
    name_server->count_down();
  });
  loop.run();
  EXPECT_EQ(found, (std::vector<std::string>{"127.0.0.9", "127.0.0.1", "127.0.0.2"}));
}

}  // namespace
}  // namespace walrus::net
