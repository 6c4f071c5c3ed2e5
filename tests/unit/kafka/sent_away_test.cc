#include "kafka/sent_away.h"

#include <gtest/gtest.h>

namespace walrus::kafka {
namespace {

using namespace std::chrono_literals;

TEST(SentAway, ClosesEachOldConnectionAndLetsAClientThatKeepsComingBackStay) {
  const io::TimePoint detached{1h};
  SentAway sent_away;
  const auto closes = [&](std::string_view id, io::Duration connected, io::Duration asks) {
    return sent_away.decide({"10.0.0.1", id, detached + connected}, detached, detached + asks);
  };
  EXPECT_TRUE(closes("app", -1s, 0s));
  EXPECT_FALSE(closes("app", 500ms, 600ms)) << "it has just connected";
  for (unsigned i = 1; i < SentAway::kMaxCloses; ++i) EXPECT_TRUE(closes("app", 500ms, 1s));
  EXPECT_TRUE(closes("app", -1s, 1s)) << "another connection of the same name";
  EXPECT_FALSE(closes("app", 2s, 3s));
  EXPECT_TRUE(closes("new", 2s, 3s));
  EXPECT_FALSE(closes("app", 2s, 15s));
  EXPECT_TRUE(closes("app", 2s, 17s));
}

}  // namespace
}  // namespace walrus::kafka
