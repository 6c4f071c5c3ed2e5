#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "http/parameters.h"
#include "http/position.h"
#include "http/record_json.h"
#include "http/request_parser.h"
#include "tests/fakes/test_seed.h"

namespace walrus::http {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::size_t kMaxBody = 200;

/// "METHOD target body" of each request, or the name of the error that ends the stream. The stream arrives in two
/// parts, split at `cut`.
std::vector<std::string> requests_in(std::string_view stream, std::size_t cut) {
  std::vector<std::string> found;
  std::optional<RequestParser> parser(std::in_place);
  std::optional<Request> request;
  std::string held;
  const auto failed = [&found](const Error& error) {
    found.emplace_back(error_name(error.code));
    return found;
  };
  for (const std::string_view part : {stream.substr(0, cut), stream.substr(cut)}) {
    std::string_view input = held.append(part);
    while (!input.empty()) {
      if (!request) {
        auto head = parser->take_head(input);
        if (!head) return failed(head.error());
        if (!(request = *head)) break;
      }
      if (request->has_body) {
        auto body = parser->take_body(input, kMaxBody);
        if (!body) return failed(body.error());
        if (!*body) break;
        request->body = **body;
      }
      found.push_back(request->method + ' ' + request->target + ' ' + request->body);
      request.reset();
      parser.emplace();
    }
    held.erase(0, held.size() - input.size());
  }
  return found;
}

void expect_at_any_cut(const std::string& stream, const std::vector<std::string>& expected) {
  for (std::size_t cut = 0; cut <= stream.size(); ++cut)
    ASSERT_EQ(requests_in(stream, cut), expected) << "cut at " << cut << " of " << stream;
}

/// A random string. Half of the results are UTF-8 text.
std::string random_bytes(std::mt19937_64& random) {
  static const std::vector<std::string> kPieces = {"a", "\"", "\\", "\r\n", " ", "%", "+", "/", "~", "é", "€", "𝄞"};
  const bool is_text = random() % 2 == 0;
  std::string bytes;
  for (auto count = random() % 12; count > 0; --count) {
    bytes += is_text ? kPieces[random() % kPieces.size()] : std::string(1, static_cast<char>(random()));
  }
  return bytes;
}

std::string batch_of(const NewRecord& record) {
  storage::BatchBuilder batch;
  EXPECT_TRUE(add_record(batch, record, 1));
  return batch.finish(Offset(0));
}

Json json_of(const std::string& batch, std::size_t preview) {
  return record_json(0, storage::BatchReader(batch).next().value().value(), preview);
}

TEST(HttpRequestParser, FindsTheSameRequestsWhereverTheStreamIsCut) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 10; ++round) {
    const std::string one = 'x' + random_bytes(random);
    const std::string two = 'y' + random_bytes(random);
    expect_at_any_cut(
        fmt::format(
            "POST /a HTTP/1.1\r\nContent-Length: {0}\r\n\r\n{1}GET /b?c HTTP/1.1\r\nHost: x\r\n\r\n"
            "PUT /d HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n{0:x}\r\n{1}\r\n{2:x};e=1\r\n{3}\r\n0\r\n\r\n",
            one.size(), one, two.size(), two),
        {"POST /a " + one, "GET /b?c ", "PUT /d " + one + two});
  }
}

TEST(HttpRequestParser, RejectsAmbiguousLengths) {
  for (const char* headers :
       {"Content-Length: 1\r\nContent-Length: 2", "Content-Length: 1\r\nTransfer-Encoding: chunked",
        "Transfer-Encoding: gzip", "Content-Length: -1"}) {
    expect_at_any_cut(fmt::format("POST / HTTP/1.1\r\n{}\r\n\r\n0\r\n\r\n", headers), {"kInvalidArgument"});
  }
}

TEST(HttpRequestParser, BoundsHeadAndBody) {
  const std::string chunk = fmt::format("{:x}\r\n{}\r\n", kMaxBody / 2 + 1, std::string(kMaxBody / 2 + 1, 'x'));
  expect_at_any_cut("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + chunk + chunk + "0\r\n\r\n",
                    {"kTooLarge"});
  expect_at_any_cut(fmt::format("POST / HTTP/1.1\r\nContent-Length: {}\r\n\r\n", kMaxBody + 1), {"kTooLarge"});
  EXPECT_THAT(requests_in("GET /" + std::string(limits::kMaxHttpHeadBytes, 'x'), 7), ElementsAre("kTooLarge"));
}

TEST(HttpRecordJson, ARecordThatWasReadIsWrittenUnchanged) {
  std::mt19937_64 random(test_seed());
  const auto maybe = [&] { return random() % 4 == 0 ? std::nullopt : std::optional(random_bytes(random)); };
  for (int round = 0; round < 500; ++round) {
    NewRecord record{.key = maybe(), .value = maybe()};
    for (auto count = random() % 3; count > 0; --count) record.headers.push_back({.name = "same", .value = maybe()});
    const std::string batch = batch_of(record);
    const std::string line = json_of(batch, std::numeric_limits<std::size_t>::max()).dump();
    const Result<NewRecord> parsed = parse_record(line);
    ASSERT_TRUE(parsed) << line;
    ASSERT_EQ(batch_of(*parsed), batch) << line;
  }
}

TEST(HttpRecordJson, APreviewEndsBetweenCharactersAndCannotBeWritten) {
  const Json json = json_of(batch_of({.value = "a€b"}), 3);
  EXPECT_EQ(json["value"], "a");
  EXPECT_EQ(json["value_bytes"], 5);
  EXPECT_THAT(parse_record(json.dump()).error().detail, HasSubstr("preview"));
}

TEST(HttpPosition, ReadsEachForm) {
  using enum protocol::Position::Kind;
  const auto parsed = [](std::string_view text) { return parse_topic_position("from", text).value(); };
  EXPECT_EQ(parsed("12").in_each, (protocol::Position{kOffset, 12}));
  EXPECT_EQ(parsed("latest").in_each->kind, kLatest);
  EXPECT_EQ(parsed("-50").before_end, 50U);
  EXPECT_EQ(parsed("1:40,0:12").cursor, (std::map<std::uint32_t, Offset>{{0, Offset(12)}, {1, Offset(40)}}));
  for (const char* time :
       {"2026-12-20T10:00:00+01:00", "2026-12-20T10:00:00 01:00", "2026-12-20T09:00:00Z", "@1797757200"}) {
    EXPECT_EQ(parsed(time).in_each, (protocol::Position{kTime, 1'797'757'200'000})) << time;
  }
  for (const char* text : {"", "-", "soon", "0:", ":1", "0:1,0:2", "0:1,,1:1", "4096:0", "99999999999999999999"}) {
    const Result<TopicPosition> position = parse_topic_position("until", text);
    ASSERT_FALSE(position) << text;
    EXPECT_THAT(position.error().detail, HasSubstr("until"));
  }
}

TEST(HttpParameters, AnyBytesSurvivePercentEncoding) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 500; ++round) {
    const std::string bytes = random_bytes(random);
    std::string encoded;
    for (const char byte : bytes) encoded += fmt::format("%{:02x}", static_cast<unsigned char>(byte));
    EXPECT_THAT(split_path("/a/~" + encoded + "/b").value(), ElementsAre("a", bytes, "b"));
    Parameters parameters;
    ASSERT_TRUE(parameters.add_query("key=" + encoded));
    EXPECT_EQ(parameters.text("key"), bytes);
  }
}

}  // namespace
}  // namespace walrus::http
