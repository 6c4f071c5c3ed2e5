#include "stats/connection_rates.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>

namespace walrus::stats {
namespace {

/// The rate that a listing at this time gives to its one connection.
std::optional<std::uint64_t> listed_rate(ConnectionRates& rates, int at_ms, std::uint64_t id, std::uint64_t received) {
  Connection connection;
  connection.set_id(id);
  connection.set_received_bytes(received);
  rates.add_to({&connection, 1}, io::TimePoint() + std::chrono::milliseconds(at_ms));
  return connection.has_received_per_second() ? std::optional(connection.received_per_second()) : std::nullopt;
}

TEST(ConnectionRates, NeedAListingThatIsNeitherTooNewNorTooOld) {
  ConnectionRates rates;
  EXPECT_EQ(listed_rate(rates, 0, 1, 5'000), std::nullopt);
  EXPECT_EQ(listed_rate(rates, 500, 1, 5'050), std::nullopt);
  EXPECT_EQ(listed_rate(rates, 2'000, 1, 5'200), 100U);
  EXPECT_EQ(listed_rate(rates, 2'500, 1, 6'000), 400U);
  EXPECT_EQ(listed_rate(rates, 4'000, 2, 600), 300U) << "all bytes of a new connection count";
  EXPECT_EQ(listed_rate(rates, 60'000, 2, 900), std::nullopt);
}

}  // namespace
}  // namespace walrus::stats
