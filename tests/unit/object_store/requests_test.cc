// Between a flow and a backend: pages, removals, threads, and the XML of responses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <latch>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/asio_loop.h"
#include "object_store/bucket.h"
#include "object_store/threads.h"
#include "object_store/xml.h"

namespace walrus::object_store {
namespace {

using testing::ElementsAre;

class ScriptedBackend : public Backend {
 public:
  using Script = std::function<Result<Response>(const Request&)>;
  explicit ScriptedBackend(Script script) : script_(std::move(script)) {}
  Result<Response> execute(const Request& request) override { return script_(request); }

 private:
  Script script_;
};

Result<std::vector<std::string>> list_with(ScriptedBackend::Script script) {
  ScriptedBackend backend(std::move(script));
  BlockingBucket bucket(backend);
  return BlockingBucket::run(bucket.list("p/"));
}

TEST(BucketList, GoesOnAfterAnEmptyPageAndSortsAll) {
  const auto keys = list_with([](const Request& request) {
    if (request.after.empty()) return Response{.keys = {"p/b"}, .next = "1"};
    return request.after == "1" ? Response{.next = "2"} : Response{.keys = {"p/a"}};
  });
  EXPECT_THAT(keys.value(), ElementsAre("p/a", "p/b"));
}

TEST(BucketList, IsNeverPartial) {
  const auto failing = list_with([](const Request& request) -> Result<Response> {
    if (request.after.empty()) return Response{.keys = {"p/a"}, .next = "1"};
    return fail(ErrorCode::kUnavailable);
  });
  EXPECT_EQ(failing.error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(list_with([](const Request&) { return Response{.next = "again"}; }).error().code, ErrorCode::kTooLarge);
}

TEST(BucketRemove, ReachesEveryKeyOnceAndReportsAnyFailure) {
  std::vector<std::string> keys;
  for (char letter = 'a'; letter <= 'q'; ++letter) keys.push_back({letter});
  std::vector<std::string> removed;
  std::string refused;
  ScriptedBackend backend([&](const Request& request) -> Result<Response> {
    if (request.key == refused) return fail(ErrorCode::kUnavailable);
    removed.push_back(request.key);
    return Response();
  });
  BlockingBucket bucket(backend);
  EXPECT_TRUE(BlockingBucket::run(bucket.remove(keys)));
  EXPECT_EQ(removed, keys);
  for (const std::string& key : keys) {
    refused = key;
    EXPECT_FALSE(BlockingBucket::run(bucket.remove(keys))) << key;
  }
}

TEST(BucketThreads, ABacklogOfUploadsDelaysNoRead) {
  constexpr int kUploads = 100;  // more than there are threads
  io::AsioLoop loop("test");
  std::latch read(1);
  BucketThreads threads(std::make_unique<ScriptedBackend>([&](const Request& request) {
    if (request.kind == Request::Kind::kPut) read.wait();
    return Response();
  }));
  Bucket& bucket = threads.bucket_for(loop);
  int uploaded = 0;
  for (int i = 0; i < kUploads; ++i) {
    bucket.submit({.kind = Request::Kind::kPut, .key = "up"}, [&](const Result<Response>&) {
      if (++uploaded == kUploads) loop.stop();
    });
  }
  bucket.submit({.kind = Request::Kind::kGet, .key = "down"}, [&](const Result<Response>&) {
    EXPECT_TRUE(loop.in_thread());
    EXPECT_EQ(uploaded, 0);
    read.count_down();
  });
  loop.run();
  EXPECT_EQ(uploaded, kUploads);
}

TEST(Xml, GivesTheTextsOfAPathInTheirOrder) {
  const Xml xml = Xml::parse("<?xml?>\n<a x='1'><b>2</b><c><b>other</b></c><e/><b >1</b></a>").value();
  EXPECT_THAT(xml.all("/a/b"), ElementsAre("2", "1"));
  EXPECT_EQ(xml.first("/a/c/b"), "other");
  EXPECT_EQ(xml.first("/b"), "");
}

TEST(Xml, ReplacesOnlyEntitiesOfAsciiCharactersAndOnlyOnce) {
  for (const auto& [written, read] : {std::pair{"&lt;&gt;&quot;&apos;", "<>\"'"},
                                      {"&#65;&#x42;", "AB"},
                                      {"&amp;lt;", "&lt;"},
                                      {"&#228;&#0;&own;&", "&#228;&#0;&own;&"}}) {
    EXPECT_EQ(Xml::parse(std::string("<a>") + written + "</a>").value().first("/a"), read);
  }
}

TEST(Xml, RefusesWhatIsNotOneCompleteElement) {
  std::string deep;
  for (int i = 0; i < 200; ++i) deep = "<a>" + deep + "</a>";
  for (const std::string& text : std::vector<std::string>{"", "text", "<a>", "<a></b>", "<ab></b>", "<a><b></a></b>",
                                                          "</a>", "<!DOCTYPE a><a></a>", deep}) {
    EXPECT_FALSE(Xml::parse(text)) << text;
  }
}

}  // namespace
}  // namespace walrus::object_store
