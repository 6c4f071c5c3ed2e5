#include "cursors/group_list.h"

#include <gtest/gtest.h>

#include <string>

namespace walrus::cursors {
namespace {

TEST(GroupList, KeepsTheBytesThatAnEarlierVersionSent) {
  const std::string json =
      R"([{"group":"_shared","offset":4,"committed":3,"end":6,"lag":2},)"
      R"({"group":"mail","offset":6,"committed":6,"end":6,"lag":0,"type":"queue"},)"
      R"({"group":"jobs","offset":1,"committed":1,"end":6,"lag":5,"type":"share","members":0},)"
      R"({"group":"a \"b\"","offset":9,"committed":9,"end":6,"lag":0,"kind":"kafka","members":4},)"
      R"({"group":"billing","offset":2,"committed":2,"end":6,"lag":4,"kind":"kafka","members":1,"type":"consumer"}])";
  const GroupList list = parse_group_list(json).value();
  ASSERT_EQ(list.size(), 5U);
  EXPECT_EQ(list[0].committed, Offset(3));
  EXPECT_FALSE(list[2].of_kafka);
  EXPECT_EQ(list[3].name, "a \"b\"");
  EXPECT_TRUE(list[3].of_kafka);
  EXPECT_EQ(group_list_json(list), json);
}

TEST(GroupList, IsRefusedWhenMalformed) {
  for (const char* json : {"[", "[1]", R"([{"group":"g"}])", R"([{"group":1,"offset":0,"committed":0,"end":0}])"}) {
    EXPECT_EQ(parse_group_list(json).error().code, ErrorCode::kCorrupt) << json;
  }
}

}  // namespace
}  // namespace walrus::cursors
