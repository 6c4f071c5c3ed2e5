// The precompiled header of the tests.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "product.h"

namespace walrus::precompiled {

// Never called; see use_templates().
inline void use_assertions(const std::string& text) {
  EXPECT_EQ(text, text);
  EXPECT_EQ(text.size(), 1U);
  EXPECT_EQ(text.size(), text.size());
  EXPECT_EQ(1, 1);
  EXPECT_EQ(std::string_view(text), text);
  EXPECT_EQ(std::vector{text}, std::vector{text});
  EXPECT_EQ(ErrorCode::kIo, ErrorCode::kIo);
  EXPECT_THAT(text, testing::HasSubstr("literal"));
  EXPECT_THAT(text, testing::StartsWith("literal"));
  EXPECT_THAT(text, testing::Not(testing::HasSubstr("literal")));
}

}  // namespace walrus::precompiled
