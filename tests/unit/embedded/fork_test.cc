// Programs that fork with a store open: the child gets an error at once, and the store keeps working for the parent.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <string>
#include <unistd.h>
#include <vector>

#include "tests/harness/in_child.h"
#include "tests/unit/embedded/open_store.h"

namespace walrus::test {
namespace {

class StoreFork : public ::testing::Test {
 protected:
  const TempDir directory_;
  const std::string elsewhere_ = "the store is closed: opened by another process (pid " + std::to_string(::getpid()) +
                                 ") before fork(); open a store after the fork(), in the process that uses it";
};

TEST_F(StoreFork, EachCallFailsAtOnceInTheChild) {
  store::Store store = open_store(small_options(directory_));
  store::Topic topic = topic_of(store, "t");
  ASSERT_TRUE(topic.append("before"));
  auto cursor = topic.cursor("c");
  ASSERT_TRUE(cursor);
  const std::vector<store::Record> batch = {{.value = "x"}};
  const std::vector<std::function<std::string()>> calls = {
      [&] { return outcome(topic.append("x")); },
      [&] { return outcome(topic.append_batch(batch)); },
      [&] {
        std::string text = "not called";
        topic.append_async(batch, [&](const auto& appended) { text = outcome(appended); });
        return text;
      },
      [&] { return outcome(topic.read(0, 1000)); },
      [&] { return outcome(topic.cursor("c")); },
      [&] { return outcome(topic.remove_cursor("c")); },
      [&] { return outcome(topic.stats()); },
      [&] { return outcome(topic.seal()); },
      [&] { return outcome(topic.trim(1)); },
      [&] { return outcome(topic.set_retention({})); },
      [&] { return outcome(topic.retention()); },
      [&] { return outcome(cursor->next()); },
      [&] { return outcome(cursor->peek()); },
      [&] { return outcome(cursor->next_batch(1000)); },
      [&] { return outcome(cursor->seek(0)); },
      [&] { return outcome(cursor->commit()); },
      [&] { return outcome(store.topic("t")); },
      [&] { return outcome(store.find_topic("t")); },
      [&] { return outcome(store.remove_topic("t")); },
      [&] { return outcome(store.sync()); },
      [&] { return outcome(store.close()); },
  };
  for (std::size_t i = 0; i < calls.size(); ++i) EXPECT_EQ(in_child(calls[i]), elsewhere_) << "call " << i;
  ASSERT_TRUE(topic.append("after"));
  EXPECT_EQ(values_from(topic, 0), (std::vector<std::string>{"before", "after"}));
}

TEST_F(StoreFork, HandlesCanBeDestroyedInTheChildAndAnotherStoreOpened) {
  const store::Options options = small_options(directory_);
  std::optional<store::Store> store = open_store(options);
  std::optional<store::Topic> topic = topic_of(*store, "t");
  ASSERT_TRUE(topic->append("before"));
  const TempDir other;
  EXPECT_EQ(in_child([&] {
              store.reset();
              topic.reset();
              store::Store own = open_store(small_options(other));
              return outcome(topic_of(own, "t").append("of the child"));
            }),
            "ok");
  ASSERT_TRUE(topic->append("after"));
  topic.reset();
  ASSERT_TRUE(store->close());
  store.reset();
  store::Store again = open_store(options);
  EXPECT_TRUE(again.damage().empty());
  EXPECT_EQ(values_from(topic_of(again, "t"), 0), (std::vector<std::string>{"before", "after"}));
}

}  // namespace
}  // namespace walrus::test
