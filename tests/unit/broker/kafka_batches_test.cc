// Topics with batches that Kafka's clients and its compaction leave: every verb that reads gives each record once, in
// order, and nothing else.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <random>
#include <set>

#include "protocol/record.h"
#include "tests/fakes/compacted_batch.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/broker/broker_fixture.h"
#include "text/read_reply.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;
using protocol::Verb;
using text::read_reply;
using text::ReadReply;

/// What a reader has to see of a record.
struct Seen {
  std::uint64_t offset = 0;
  std::string key;
  std::optional<std::string> value;
  std::size_t headers = 0;
  friend bool operator==(const Seen&, const Seen&) = default;
};
void PrintTo(const Seen& seen, std::ostream* out) {
  *out << seen.offset << ":" << seen.key << "=" << seen.value.value_or("(null)") << "+" << seen.headers;
}

/// The four numbers before the records.
struct Page {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  std::uint64_t next = 0;
  std::vector<Seen> records;
};

class KafkaBatchesTest : public BrokerTest {
 protected:
  KafkaBatchesTest() : BrokerTest(3, 60), random_(test_seed()) {}

  std::uint64_t chance(std::uint64_t below) { return random_() % below; }
  std::size_t any_node() { return 1 + chance(3); }

  /// Writes records as a client does, then changes the stored batches, and notes what is left.
  void fill(int batches) {
    create("logs");
    for (int i = 0; i < batches; ++i) write_batch(1 + chance(12));
    world_.run_for(1s);
    settle();
    change_stored_batches();
  }

  void write_batch(std::uint64_t records) {
    std::string body;
    const bool marker = chance(6) == 0;
    for (std::uint64_t i = 0; i < (marker ? 1 : records); ++i) {
      Seen record{.offset = end_++, .key = std::to_string(chance(10)), .headers = chance(3)};
      if (chance(4) != 0) record.value = std::string(chance(30), 'v') + std::to_string(record.offset);
      const std::string value = record.value.value_or("");
      protocol::Record form{.key = record.key, .value = value, .null_value = !record.value};
      for (std::size_t header = 0; header < record.headers; ++header) form.headers.push_back({"name", "text"});
      ASSERT_TRUE(protocol::append_record(body, form));
      if (!marker && chance(5) != 0) expected_.push_back(std::move(record));
    }
    if (marker) markers_.insert(end_ - 1);
    const protocol::WriteOptions options{.records = static_cast<std::uint32_t>(marker ? 1 : records)};
    text::execute(node(1).broker, {.verb = Verb::kMput, .topic = "logs", .payload = body, .arguments = options},
                  client_, next_slot_);
    node(1).broker.flush();
    ASSERT_TRUE(now(next_slot_++).starts_with("OK "));
  }

  SharedBytes changed(const SharedBytes& batch) const {
    auto header = storage::parse_batch_header(batch.view()).value();
    const std::uint64_t base = header.base_offset.value();
    if (markers_.contains(base)) {
      std::string marker(batch.view());
      header.attributes |= storage::kControlBit | storage::kTransactionalBit;
      storage::store_batch_header(marker, header);
      return SharedBytes(std::move(marker));
    }
    const auto wanted = [this](Offset offset) {
      return std::ranges::binary_search(expected_, offset.value(), {}, &Seen::offset);
    };
    const std::string rest = testing_fakes::compacted(batch.view(), wanted);
    const bool empty = storage::parse_batch_header(rest)->records == 0;
    const auto codec = empty ? storage::Codec::kNone : static_cast<storage::Codec>(base % 5);
    return SharedBytes(compressed_batch(rest, codec));
  }
  void change_stored_batches() {
    const metadata::PartitionPtr topic = cluster_.view()->find_partition("logs");
    ASSERT_GT(topic->segments.size(), 1u);
    for (std::size_t at = 1; at <= 3; ++at) {
      for (std::uint64_t id = 0; id < topic->segments.size(); ++id) {
        if (auto* found = segment(at, *topic, id)) {
          found->change([this](const SharedBytes& old) { return changed(old); });
        }
      }
    }
  }

  std::string ask(Verb verb, std::string_view group, protocol::Arguments arguments) {
    const std::size_t at = any_node();
    text::execute(node(at).broker, {.verb = verb, .topic = "logs", .name = group, .arguments = std::move(arguments)},
                  client_, next_slot_);
    node(at).broker.flush();
    return now(next_slot_++);
  }
  protocol::ReadBounds some_bounds() {
    return {.records = static_cast<std::uint32_t>(1 + chance(20)),
            .bytes = static_cast<std::uint32_t>(chance(2) == 0 ? 1 + chance(500) : 100'000),
            .nulls = true};
  }
  static Page page_in(const std::string& reply, bool leased = false) {
    Page page;
    std::uint64_t end = 0;
    EXPECT_EQ(std::sscanf(reply.c_str(), "OK %lu %lu %lu %lu", &page.first, &page.count, &page.next, &end), 4) << reply;
    std::string_view rest = std::string_view(reply).substr(std::min(reply.find('\n'), reply.size() - 1) + 1);
    while (!rest.empty()) {
      if (leased) rest.remove_prefix(sizeof(std::uint32_t));
      const auto record = protocol::take_record(rest);
      if (!record || !record->position) {
        ADD_FAILURE() << "malformed record";
        break;
      }
      page.records.push_back({.offset = record->position->offset.value(),
                              .key = std::string(record->key.value_or("")),
                              .value = record->null_value ? std::nullopt : std::optional(std::string(record->value)),
                              .headers = record->headers.size()});
    }
    EXPECT_EQ(page.count, page.records.size());
    EXPECT_EQ(page.next, page.first + page.count) << "older clients rely on it";
    if (!page.records.empty()) EXPECT_EQ(page.first, page.records.front().offset);
    return page;
  }

  /// Reads pages until one is empty.
  template <class NextPage>
  std::vector<Seen> read_all(NextPage next_page) {
    std::vector<Seen> all;
    for (std::size_t pages = 0; pages <= expected_.size(); ++pages) {
      const Page page = next_page();
      if (page.records.empty()) return all;
      all.insert(all.end(), page.records.begin(), page.records.end());
    }
    ADD_FAILURE() << "it never ends";
    return all;
  }

  std::mt19937_64 random_;
  std::uint64_t end_ = 0;
  std::vector<Seen> expected_;
  std::set<std::uint64_t> markers_;
};

TEST_F(KafkaBatchesTest, EachVerbGivesEachRecordOnceAndInOrder) {
  fill(40);
  std::vector<std::string> values;
  for (std::string reply = ask(Verb::kGet, {}, {}); reply != "EMPTY"; reply = ask(Verb::kGet, {}, {})) {
    ASSERT_TRUE(reply.starts_with("OK ")) << reply;
    values.push_back(reply.substr(3));
    ASSERT_LE(values.size(), expected_.size());
  }
  std::vector<std::string> expected_values;
  for (const Seen& record : expected_) expected_values.push_back(record.value.value_or(""));
  EXPECT_EQ(values, expected_values) << "GET";

  EXPECT_EQ(
      read_all([this] { return page_in(ask(Verb::kRead, "auto", protocol::GroupArguments{.bounds = some_bounds()})); }),
      expected_)
      << "READ commit=auto";

  EXPECT_EQ(read_all([this] {
              const protocol::GroupArguments look{.bounds = some_bounds(), .advance = false};
              const Page page = page_in(ask(Verb::kRead, "none", look));
              const protocol::GroupArguments next{.position = {.value = page.next}};
              EXPECT_EQ(ask(Verb::kCommit, "none", next), "OK " + std::to_string(page.next));
              return page;
            }),
            expected_)
      << "READ commit=none and COMMIT";

  EXPECT_EQ(read_all([this] {
              const Page page =
                  page_in(ask(Verb::kLease, "work", protocol::QueueArguments{.bounds = some_bounds()}), true);
              if (page.records.empty()) return page;
              const protocol::QueueArguments done{.spans = {{page.first, page.next - 1}}};
              EXPECT_EQ(ask(Verb::kAck, "work", done), "OK");
              return page;
            }),
            expected_)
      << "LEASE and ACK";

  std::uint64_t from = 0;
  EXPECT_EQ(read_all([this, &from] {
              const protocol::FetchArguments what{.from = {.value = from}, .bounds = some_bounds()};
              const Page page = page_in(ask(Verb::kFetch, {}, what));
              from = page.next;
              return page;
            }),
            expected_)
      << "FETCH";
  EXPECT_EQ(from, end_);
}

/// The records of a reply in the text form.
std::vector<protocol::Record> records_in(const ReadReply& reply) {
  std::vector<protocol::Record> records;
  std::string_view rest = reply.body.empty() ? std::string_view() : reply.body.front().view();
  while (!rest.empty()) records.push_back(protocol::take_record(rest).value());
  return records;
}

TEST(ReadReplyOfARecord, SaysThatItsValueIsNullToWhoAsksForThat) {
  storage::BatchBuilder builder;
  builder.add("k", std::nullopt, {}, 1);
  const leader::TailRead read{.batches = {SharedBytes(builder.finish(Offset(0)))}, .end = Offset(1)};
  for (const bool nulls : {false, true}) {
    const auto reply = read_reply({.from = Offset(0), .bounds = {.nulls = nulls}}, read);
    ASSERT_TRUE(reply);
    const auto records = records_in(*reply);
    ASSERT_EQ(records.size(), 1u);
    EXPECT_EQ(records[0].null_value, nulls);
    EXPECT_EQ(records[0].value, "");
  }
}

TEST(ReadReplyOfARecord, LeavesOutHeadersThatDoNotFitItsForm) {
  const std::string long_name(protocol::kMaxHeaderNameBytes + 1, 'n');
  std::vector<storage::RecordHeader> headers = {{.key = long_name, .value = "1"}, {.key = "fits", .value = "2"}};
  headers.resize(protocol::kMaxHeaders + 10, {.key = "more", .value = "3"});
  storage::BatchBuilder builder;
  builder.add("k", "v", headers, 1);
  const leader::TailRead read{.batches = {SharedBytes(builder.finish(Offset(0)))}, .end = Offset(1)};
  const auto reply = read_reply({.from = Offset(0)}, read);
  ASSERT_TRUE(reply) << reply.error().message();
  const auto records = records_in(*reply);
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].value, "v");
  EXPECT_EQ(records[0].headers.size(), protocol::kMaxHeaders);
  EXPECT_EQ(records[0].headers[0].name, "fits");
}

}  // namespace
}  // namespace walrus::broker
