#include "consumer_groups/consumer_protocol.h"

#include <algorithm>

#include "base/bytes.h"

namespace walrus::consumer_groups {
namespace {

constexpr std::uint16_t kNewestConsumerProtocol = 3;  // later versions only add fields
constexpr std::size_t kMaxListItems = 200'000;        // of all lists together

/// After the first error every field reads as empty.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}
  bool failed() const { return failed_; }

  template <class T>
  T number() {
    const std::string_view bytes = take(sizeof(T));
    return failed_ ? 0 : load_big<T>(bytes.data());
  }
  /// Null reads as empty.
  template <class Length>
  std::string_view sized() {
    const auto length = number<Length>();
    return take(length == static_cast<Length>(-1) ? 0 : length);
  }
  void list(auto read_item) {
    for (auto count = number<std::uint32_t>(); count > 0 && !failed_; --count) {
      read_item();
      if (++items_ > kMaxListItems) failed_ = true;
    }
  }
  PartitionsByTopic partitions() {
    PartitionsByTopic topics;
    list([&] {
      std::vector<std::uint32_t>& indexes = topics[std::string(sized<std::uint16_t>())];
      list([&] { indexes.push_back(number<std::uint32_t>()); });
    });
    return topics;
  }

 private:
  std::string_view take(std::size_t size) {
    failed_ = failed_ || size > rest_.size();
    const std::string_view taken = rest_.substr(0, failed_ ? 0 : size);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::string_view rest_;
  std::size_t items_ = 0;
  bool failed_ = false;
};

template <class T>
void append_number(std::string& to, std::size_t value) {
  to.resize(to.size() + sizeof(T));
  store_big(&to[to.size() - sizeof(T)], static_cast<T>(value));
}

}  // namespace

std::optional<ClassicSubscription> parse_subscription(std::string_view bytes) {
  FieldReader reader(bytes);
  ClassicSubscription read{.version = reader.number<std::uint16_t>()};
  reader.list([&] { read.topics.emplace_back(reader.sized<std::uint16_t>()); });
  if (reader.failed()) return std::nullopt;
  std::ranges::sort(read.topics);
  read.topics.erase(std::ranges::unique(read.topics).begin(), read.topics.end());
  reader.sized<std::uint32_t>();  // user data
  if (read.version >= 1) read.owned = reader.partitions();
  if (read.version >= 2) reader.number<std::uint32_t>();  // generation
  const std::string_view rack = read.version >= 3 ? reader.sized<std::uint16_t>() : "";
  if (!rack.empty()) read.rack = rack;
  read.is_complete = !reader.failed();
  return read;
}

std::optional<ClassicAssignment> parse_assignment(std::string_view bytes) {
  if (bytes.empty()) return ClassicAssignment();
  FieldReader reader(bytes);
  reader.number<std::uint16_t>();  // the version; all begin alike
  ClassicAssignment read{.partitions = reader.partitions()};
  if (reader.failed()) return std::nullopt;
  read.has_user_data = !reader.sized<std::uint32_t>().empty();
  return read;
}

std::string encode_assignment(const PartitionsByTopic& partitions, std::uint16_t version) {
  std::string bytes;
  append_number<std::uint16_t>(bytes, std::min(version, kNewestConsumerProtocol));
  append_number<std::uint32_t>(bytes, partitions.size());
  for (const auto& [topic, indexes] : partitions) {
    append_number<std::uint16_t>(bytes, topic.size());
    bytes += topic;
    append_number<std::uint32_t>(bytes, indexes.size());
    for (const std::uint32_t index : indexes) append_number<std::uint32_t>(bytes, index);
  }
  append_number<std::uint32_t>(bytes, UINT32_MAX);  // no user data
  return bytes;
}

}  // namespace walrus::consumer_groups
