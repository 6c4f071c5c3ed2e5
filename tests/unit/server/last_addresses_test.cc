#include "server/last_addresses.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/sim/sim_disk.h"
#include "io/stored_file.h"

namespace walrus::server {
namespace {

class LastAddressesTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(disk_.make_directories("/node")); }
  /// One start, at which every name has these addresses.
  std::string bound(const std::string& host, const std::vector<std::string>& addresses) {
    return LastAddresses(disk_, "/node", {.addresses = [&](const std::string&) { return addresses; }})
        .host_to_bind(host);
  }

  io::SimWorld world_{1};
  io::SimDisk disk_{world_};
};

TEST_F(LastAddressesTest, ANameThatCannotBeLookedUpHasItsLastAddress) {
  EXPECT_EQ(bound("one", {}), "one");
  EXPECT_EQ(bound("one", {"192.0.2.1"}), "one");
  EXPECT_EQ(bound("one", {"192.0.2.2"}), "one");
  EXPECT_EQ(bound("one", {}), "192.0.2.2");
  EXPECT_EQ(bound("two", {}), "two");
  EXPECT_EQ(bound("192.0.2.3", {}), "192.0.2.3");
  EXPECT_EQ(io::read_stored_file(disk_, "/node/last_addresses"), "one 192.0.2.2\ncrc32c b77f5d71\n");
}

TEST_F(LastAddressesTest, OfOtherNodesOutliveARestartButAreNotThoseOfATestCopy) {
  io::SimLoop& loop = world_.make_loop("node");
  const net::NameLookup::Endpoints found{{boost::asio::ip::make_address("192.0.2.7"), 6000}};
  LastAddresses first(disk_, "/node", {});
  first.of_peers(loop, false)->note_lookup("peer", found);
  world_.run_ready();
  LastAddresses restarted(disk_, "/node", {});
  EXPECT_EQ(restarted.of_peers(loop, false)->recall("peer", 6000, "it fails"), found);
  EXPECT_TRUE(restarted.of_peers(loop, true)->recall("peer", 6000, "it fails").empty());
}

TEST_F(LastAddressesTest, ADamagedFileRemembersNothing) {
  EXPECT_EQ(bound("one", {"192.0.2.1"}), "one");
  disk_.flip_bits("/node/last_addresses", 12);
  EXPECT_EQ(bound("one", {}), "one");
}

}  // namespace
}  // namespace walrus::server
