// Serializes and parses the protobuf header of an io::Message. These are templates, so that io/ itself needs
// no protobuf. Pure; any thread.
#pragma once

#include <cstdint>
#include <utility>

#include "base/result.h"
#include "io/transport.h"

namespace walrus::io {

/// A message of kind `type` with `header` serialized in it followed by `body`.
template <class Header>
Message make_message(std::uint16_t type, const Header& header, SharedBytes body = {}) {
  Message message{.type = type, .body = std::move(body)};
  header.SerializeToString(&message.header);
  return message;
}

/// For a small message that must not wait behind records.
inline Message urgent(Message message) {
  message.is_urgent = true;
  return message;
}

/// Parses the header of a message that must be of kind `type`; kCorrupt otherwise or when it does not parse.
template <class Header>
Status parse_header_into(const Message& message, std::uint16_t type, Header& header) {
  if (message.type == type && header.ParseFromString(message.header)) return {};
  return fail(ErrorCode::kCorrupt, "unexpected or malformed message of type " + std::to_string(message.type));
}

template <class Header>
Result<Header> parse_header(const Message& message, std::uint16_t type) {
  Header header;
  WALRUS_TRY(parse_header_into(message, type, header));
  return header;
}

}  // namespace walrus::io
