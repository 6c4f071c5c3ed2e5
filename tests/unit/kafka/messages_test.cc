#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "kafka/request.h"
#include "tests/fakes/test_seed.h"
#include "tests/golden/kafka_messages.h"
#include "tests/golden/read_golden.h"

namespace walrus::kafka {
namespace {

/// Calls `check(form, version, flexible)` for each version of each message.
void for_each_version(auto check) {
  for (const MessageForm& form : all_messages()) {
    for (std::int16_t version = form.oldest; version <= form.newest; ++version) {
      SCOPED_TRACE(fmt::format("{} {} version {}", form.request ? "request" : "response", form.key, version));
      check(form, version, version >= form.first_flexible);
    }
  }
}

TEST(KafkaMessages, AreThereForEachApi) { EXPECT_EQ(all_messages().size(), 2 * apis().size()); }

TEST(KafkaMessages, AreReadAsTheyWereWritten) {
  std::mt19937_64 random(test_seed());
  for_each_version([&](const MessageForm& form, std::int16_t version, bool flexible) {
    for (int round = 0; round < 20; ++round) {
      const std::string written = form.make(random, version, flexible);
      ASSERT_EQ(form.rewrite(written, version, flexible), written);
    }
  });
}

TEST(KafkaMessages, CutOffAnywhereAreRefused) {
  std::mt19937_64 random(test_seed());
  for_each_version([&](const MessageForm& form, std::int16_t version, bool flexible) {
    const std::string whole = form.make(random, version, flexible);
    for (std::size_t size = 0; size < whole.size(); ++size) {
      ASSERT_FALSE(form.rewrite(std::string_view(whole).substr(0, size), version, flexible)) << "cut at " << size;
    }
  });
}

/// Checks that the message of a recorded frame can be read, and is written back unchanged.
void expect_same(const MessageForm& form, std::int16_t version, std::string_view message) {
  const bool flexible = version >= form.first_flexible;
  const auto rewritten = form.rewrite(message, version, flexible);
  ASSERT_TRUE(rewritten);
  const bool has_tagged_fields = form.key == 18 && !form.request && flexible;  // they are skipped
  if (!has_tagged_fields) EXPECT_EQ(*rewritten, message);
}

TEST(KafkaMessages, AreThoseOfRealClientsAndServers) {
  const std::vector<MessageForm> forms = all_messages();
  std::size_t found = 0;
  for (const auto& file : std::filesystem::directory_iterator(WALRUS_GOLDEN_DIR "/kafka")) {
    const std::string name = file.path().stem().string();
    if (!name.ends_with("_request")) continue;
    SCOPED_TRACE(name);
    const std::string request = read_golden("kafka/" + name);
    std::string_view body = request;
    const auto header = take_header(body);
    ASSERT_TRUE(header);
    const auto form = std::ranges::find(forms, header->key, &MessageForm::key);
    if (form == forms.end() || header->version > form->newest) continue;
    const bool flexible = header->version >= form->first_flexible;
    expect_same(*form, header->version, body.substr(flexible ? 1 : 0));
    ++found;
    const std::string answer = name.substr(0, name.rfind('_')) + "_response";
    if (!std::filesystem::exists(file.path().parent_path() / (answer + ".hex"))) continue;
    const std::string response = read_golden("kafka/" + answer);
    const std::size_t header_bytes = flexible && header->key != 18 ? 5 : 4;
    expect_same(*std::next(form), header->version, std::string_view(response).substr(header_bytes));
  }
  EXPECT_GT(found, 20U);
}

TEST(KafkaMessages, BelieveNoCountBeyondTheBytesThatAreLeft) {
  // A request for metadata of 2^31 - 1 topics, none of which is there.
  Reader reader(std::string_view("\x7f\xff\xff\xff", 4), 1, false);
  MetadataRequest request;
  reader.message(request);
  EXPECT_EQ(reader.status().error().code, ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace walrus::kafka
