#include "net/peer/peer_lookup.h"

#include <gtest/gtest.h>

#include <latch>
#include <memory>

#include "io/asio_loop.h"

namespace walrus::net {
namespace {

std::string look_up_with(KnownAddresses& known, NameLookup::Resolve resolve) {
  io::AsioLoop loop("test");
  PeerLookup lookup(loop, known, std::move(resolve));
  std::string found;
  lookup.start("node", 7, [&](const Result<NameLookup::Endpoints>& endpoints) {
    found = endpoints ? endpoints->front().address().to_string() : endpoints.error().detail;
    loop.stop();
  });
  loop.run();
  return found;
}

Result<NameLookup::Endpoints> no_such_name(const std::string&, std::uint16_t) {
  return fail(ErrorCode::kUnavailable, "no such name");
}

TEST(PeerLookup, UsesTheLastAddressWhileTheNameServerFailsOrHangs) {
  KnownAddresses known;
  EXPECT_EQ(look_up_with(known, no_such_name), "no such name");
  known.note_caller("node", "127.0.0.2");
  EXPECT_EQ(look_up_with(known, no_such_name), "127.0.0.2");
  known.note_lookup("node", *NameLookup::ask_system("127.0.0.3", 7));
  known.note_caller("node", "127.0.0.4");
  EXPECT_EQ(look_up_with(known, no_such_name), "127.0.0.3");
  const auto name_server = std::make_shared<std::latch>(1);
  const auto hangs = [name_server](const std::string& host, std::uint16_t port) {
    name_server->wait();
    return no_such_name(host, port);
  };
  EXPECT_EQ(look_up_with(known, hangs), "127.0.0.3");
  name_server->count_down();
}

TEST(PeerLookup, RemembersWhatTheNameServerHasSaid) {
  KnownAddresses known;
  const auto answers = [](const std::string&, std::uint16_t port) { return NameLookup::ask_system("127.0.0.5", port); };
  EXPECT_EQ(look_up_with(known, answers), "127.0.0.5");
  EXPECT_EQ(look_up_with(known, no_such_name), "127.0.0.5");
}

}  // namespace
}  // namespace walrus::net
