// A row in a table of invalid requests: a request, and the error that it is answered with.
#pragma once

#include <gtest/gtest.h>

#include <ostream>
#include <string>

#include "protocol/text.h"

namespace walrus::protocol {

struct Refused {
  std::string text;
  std::string message;
};
inline void PrintTo(const Refused& row, std::ostream* out) { *out << testing::PrintToString(row.text); }

inline std::string refusal(const std::string& text) {
  const auto request = parse_request(text);
  return request ? "accepted" : request.error().message();
}

}  // namespace walrus::protocol
