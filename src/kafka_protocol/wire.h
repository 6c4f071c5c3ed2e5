// The encoding of Kafka's messages (https://kafka.apache.org/protocol). Each message is defined once, for reading and
// writing, as a struct that lists its fields in order:
//
//   struct HeartbeatRequest {                          // key 12
//     std::string_view group;
//     std::int32_t generation = 0;
//     std::string_view member;
//     std::optional<std::string_view> instance;
//     void fields(auto& wire) {
//       wire(group, generation, member);
//       wire.since(3, instance);
//     }
//   };
//
// Reader and Writer know the version, and whether it is a flexible one, whose lengths are compact and whose structs end
// with tagged fields. Types: integers, bool, enums and double; std::string_view (or std::string) for a string; Bytes;
// Uuid; std::vector for an array; Records; structs with fields(); std::optional of what may be null.
//
// Tagged fields are std::optional, too, and are listed in a function of their own; unlisted tags are skipped:
//
//     void tags(auto& tagged) { tagged(0, 10, current_leader); }  // tag 0, from version 10 on
//
// Reading is safe on any input: lengths are checked against the remaining bytes, a message has at most kMaxElements
// array elements, and after the first error every field reads as empty. Results are views into the input. Pure.
#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "kafka_protocol/errors.h"

namespace walrus::kafka {

/// The total over all arrays of one message: a request names no more partitions than a cluster has.
inline constexpr std::size_t kMaxElements = 200'000;

/// A field of bytes, with a length of 32 bits.
struct Bytes {
  std::string_view view;
  friend bool operator==(const Bytes&, const Bytes&) = default;
};

/// Record batches of a partition. Writer does not copy them.
struct Records {
  std::vector<SharedBytes> batches;
};

template <class T>
struct IsOptional : std::false_type {};
template <class T>
struct IsOptional<std::optional<T>> : std::true_type {};
template <class T>
struct IsVector : std::false_type {};
template <class T>
struct IsVector<std::vector<T>> : std::true_type {};

template <class T>
concept IsString = std::same_as<T, std::string_view> || std::same_as<T, std::string>;

/// Parses the fields of a message from the front of `bytes`.
class Reader {
 public:
  Reader(std::string_view bytes, std::int16_t version, bool flexible, std::size_t max_elements = kMaxElements)
      : rest_(bytes), version_(version), flexible_(flexible), elements_left_(max_elements) {}

  std::int16_t version() const { return version_; }
  bool flexible() const { return flexible_; }
  std::string_view rest() const { return rest_; }
  /// kInvalidArgument when a field was truncated or invalid.
  Status status() const {
    return failed_ ? fail(ErrorCode::kInvalidArgument, "a field of the request is cut off or impossible") : Status();
  }

  template <class... Field>
  void operator()(Field&... fields) {
    (read(fields), ...);
  }
  /// Fields that a message has from this version on.
  template <class... Field>
  void since(std::int16_t version, Field&... fields) {
    if (version_ >= version) (read(fields), ...);
  }
  /// Fields that a message has up to this version.
  template <class... Field>
  void until(std::int16_t version, Field&... fields) {
    if (version_ <= version) (read(fields), ...);
  }
  /// The whole message, with the tagged fields at its end.
  template <class T>
  void message(T& message) {
    message.fields(*this);
    if (!flexible_) return;
    for (std::uint32_t count = varint(); count > 0 && !failed_; --count) {
      Tag tag{.reader = *this, .number = varint()};
      tag.bytes = take(varint());
      if constexpr (requires { message.tags(tag); }) message.tags(tag);
    }
  }
  /// Skips the tagged fields of a header.
  void skip_tags() {
    NoFields none;
    message(none);
  }

 private:
  struct NoFields {
    void fields(Reader&) {}
  };
  struct Tag {
    Reader& reader;
    std::uint32_t number;
    std::string_view bytes = {};

    template <class T>
    void operator()(std::uint32_t tag, std::int16_t since, std::optional<T>& to) {
      if (tag != number || reader.version_ < since) return;
      const std::string_view behind = std::exchange(reader.rest_, bytes);
      reader.read(to.emplace(T{}));
      if (!reader.failed_) reader.rest_ = behind;
    }
  };

  void fail_at_once() {
    failed_ = true;
    rest_ = {};
  }

  std::string_view take(std::size_t size) {
    if (size > rest_.size()) {
      fail_at_once();
      return {};
    }
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  template <std::unsigned_integral T>
  T integer() {
    const std::string_view taken = take(sizeof(T));
    return taken.size() == sizeof(T) ? load_big<T>(taken.data()) : T{0};
  }

  std::uint32_t varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 35; shift += 7) {
      const std::string_view taken = take(1);
      if (taken.empty()) return 0;
      const auto byte = static_cast<unsigned char>(taken.front());
      value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
      if ((byte & 0x80) != 0) continue;
      if (value > std::numeric_limits<std::uint32_t>::max()) break;
      return static_cast<std::uint32_t>(value);
    }
    fail_at_once();
    return 0;
  }

  /// A length or a count; nothing for null. `Short` is its type in versions that are not flexible.
  template <std::unsigned_integral Short>
  std::optional<std::size_t> length() {
    if (flexible_) {
      const std::uint32_t length = varint();
      if (length == 0) return std::nullopt;
      return length - 1;
    }
    const auto length = static_cast<std::make_signed_t<Short>>(integer<Short>());
    if (length < -1) fail_at_once();
    if (length < 0) return std::nullopt;
    return static_cast<std::size_t>(length);
  }

  template <std::unsigned_integral Short>
  std::optional<std::string_view> sized() {
    const auto size = length<Short>();
    if (!size) return std::nullopt;
    return take(*size);
  }

  template <class T>
  std::optional<std::vector<T>> array() {
    const auto count = length<std::uint32_t>();
    if (!count) return std::nullopt;
    std::vector<T> elements;
    if (*count > rest_.size() || *count > elements_left_) {
      fail_at_once();
      return elements;
    }
    elements_left_ -= *count;
    for (std::size_t i = 0; i < *count && !failed_; ++i) read(elements.emplace_back());
    return elements;
  }

  template <class T>
  T present(std::optional<T> value) {
    if (!value) fail_at_once();
    return value ? *std::move(value) : T{};
  }

  template <class T>
  void read(T& to) {
    if constexpr (std::same_as<T, bool>) {
      to = integer<std::uint8_t>() != 0;
    } else if constexpr (std::integral<T>) {
      to = static_cast<T>(integer<std::make_unsigned_t<T>>());
    } else if constexpr (std::is_enum_v<T>) {
      to = static_cast<T>(integer<std::make_unsigned_t<std::underlying_type_t<T>>>());
    } else if constexpr (std::same_as<T, double>) {
      to = std::bit_cast<double>(integer<std::uint64_t>());
    } else if constexpr (std::same_as<T, Uuid>) {
      const auto high = integer<std::uint64_t>();
      to = Uuid(high, integer<std::uint64_t>());
    } else if constexpr (std::same_as<T, Records>) {
      const auto bytes = sized<std::uint32_t>();
      to.batches.clear();
      if (bytes && !bytes->empty()) to.batches.push_back(SharedBytes::copy_of(*bytes));
    } else if constexpr (IsOptional<T>::value) {
      read_nullable(to);
    } else if constexpr (std::same_as<T, Bytes>) {
      to.view = present(sized<std::uint32_t>());
    } else if constexpr (IsVector<T>::value) {
      to = present(array<typename T::value_type>());
    } else if constexpr (IsString<T>) {
      to = T(present(sized<std::uint16_t>()));
    } else {
      message(to);
    }
  }

  template <class T>
  void read_nullable(std::optional<T>& to) {
    if constexpr (std::same_as<T, Bytes>) {
      const auto bytes = sized<std::uint32_t>();
      to = bytes ? std::optional(Bytes{*bytes}) : std::nullopt;
    } else if constexpr (IsVector<T>::value) {
      to = array<typename T::value_type>();
    } else if constexpr (IsString<T>) {
      const auto text = sized<std::uint16_t>();
      to = text ? std::optional(T(*text)) : std::nullopt;
    } else if (static_cast<std::int8_t>(integer<std::uint8_t>()) >= 0) {
      message(to.emplace());
    }
  }

  std::string_view rest_;
  const std::int16_t version_;
  const bool flexible_;
  bool failed_ = false;
  std::size_t elements_left_;
};

/// Writes the fields of a message. Records are not copied: finish() interleaves them with the encoded fields.
class Writer {
 public:
  Writer(std::int16_t version, bool flexible) : version_(version), flexible_(flexible) {}

  std::int16_t version() const { return version_; }
  bool flexible() const { return flexible_; }

  template <class... Field>
  void operator()(const Field&... fields) {
    (write(fields), ...);
  }
  template <class... Field>
  void since(std::int16_t version, const Field&... fields) {
    if (version_ >= version) (write(fields), ...);
  }
  template <class... Field>
  void until(std::int16_t version, const Field&... fields) {
    if (version_ <= version) (write(fields), ...);
  }
  /// The whole message, with the tagged fields that are set.
  template <class T>
  void message(const T& message) {
    T& both_ways =
        const_cast<T&>(message);  // NOLINT(cppcoreguidelines-pro-type-const-cast): fields() serves Reader, too
    both_ways.fields(*this);
    if (!flexible_) return;
    Tags tags{.writer = *this, .count_at = text_.size()};
    text_.push_back('\0');
    if constexpr (requires { both_ways.tags(tags); }) both_ways.tags(tags);
  }

  /// Of the error codes written so far, the first that is not kNone.
  KafkaError first_error() const { return first_error_; }

  /// All that was written, as pieces to be sent one after the other.
  std::vector<SharedBytes> finish() && {
    const SharedBytes text(std::move(text_));
    std::vector<SharedBytes> pieces;
    pieces.reserve(2 * records_.size() + 2);  // also for a header, which the caller may add
    std::size_t from = 0;
    for (Placed& placed : records_) {
      if (placed.at > from) pieces.push_back(text.slice(from, placed.at - from));
      from = placed.at;
      pieces.push_back(std::move(placed.bytes));
    }
    if (text.size() > from) pieces.push_back(text.slice(from));
    return pieces;
  }

 private:
  struct Placed {
    std::size_t at;  // bytes of text before it
    SharedBytes bytes;
  };
  /// Writes tagged fields, fewer than 128 and none with Records, and counts them.
  struct Tags {
    Writer& writer;
    std::size_t count_at;

    template <class T>
    void operator()(std::uint32_t tag, std::int16_t since, const std::optional<T>& from) {
      if (!from || writer.version_ < since) return;
      Writer field(writer.version_, true);
      field.write(*from);
      ++writer.text_[count_at];
      writer.varint(tag);
      writer.varint(field.text_.size());
      writer.text_.append(field.text_);
    }
  };

  template <std::unsigned_integral T>
  void integer(T value) {
    char raw[sizeof value];
    store_big(raw, value);
    text_.append(raw, sizeof raw);
  }

  void varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) text_.push_back(static_cast<char>(value | 0x80));
    text_.push_back(static_cast<char>(value));
  }

  template <std::unsigned_integral Short>
  void length(std::optional<std::size_t> length) {
    if (flexible_) {
      varint(length ? *length + 1 : 0);
    } else {
      integer(length ? static_cast<Short>(*length) : static_cast<Short>(-1));
    }
  }

  template <std::unsigned_integral Short>
  void sized(std::string_view bytes) {
    length<Short>(bytes.size());
    text_.append(bytes);
  }

  void records(const Records& records) {
    length<std::uint32_t>(total_size(records.batches));
    for (const SharedBytes& batch : records.batches) {
      if (!batch.empty()) records_.push_back({.at = text_.size(), .bytes = batch});
    }
  }

  template <class T>
  void write(const T& from) {
    if constexpr (std::same_as<T, bool>) {
      integer<std::uint8_t>(from ? 1 : 0);
    } else if constexpr (std::integral<T>) {
      integer(static_cast<std::make_unsigned_t<T>>(from));
    } else if constexpr (std::is_enum_v<T>) {
      if constexpr (std::same_as<T, KafkaError>) {
        if (first_error_ == KafkaError::kNone) first_error_ = from;
      }
      integer(static_cast<std::make_unsigned_t<std::underlying_type_t<T>>>(from));
    } else if constexpr (std::same_as<T, double>) {
      integer(std::bit_cast<std::uint64_t>(from));
    } else if constexpr (std::same_as<T, Uuid>) {
      integer(from.high());
      integer(from.low());
    } else if constexpr (std::same_as<T, Records>) {
      records(from);
    } else if constexpr (IsOptional<T>::value) {
      write_nullable(from);
    } else if constexpr (std::same_as<T, Bytes>) {
      sized<std::uint32_t>(from.view);
    } else if constexpr (IsVector<T>::value) {
      length<std::uint32_t>(from.size());
      for (const auto& element : from) write(element);
    } else if constexpr (std::convertible_to<T, std::string_view>) {
      sized<std::uint16_t>(from);
    } else {
      message(from);
    }
  }

  template <class T>
  void write_nullable(const std::optional<T>& from) {
    constexpr bool kLong = std::same_as<T, Bytes> || IsVector<T>::value;
    if constexpr (kLong || IsString<T>) {
      if (!from) length<std::conditional_t<kLong, std::uint32_t, std::uint16_t>>(std::nullopt);
    } else {
      write(static_cast<std::int8_t>(from ? 1 : -1));
    }
    if (from) write(*from);
  }

  std::string text_;
  std::vector<Placed> records_;
  KafkaError first_error_ = KafkaError::kNone;
  const std::int16_t version_;
  const bool flexible_;
};

}  // namespace walrus::kafka
