// The messages of metadata.proto keep their bytes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "metadata.pb.h"
#include "tests/golden/field_lines.h"

namespace walrus {
namespace {

TEST(MetadataFields, KeepTheirBytes) {
  const auto golden = test::golden_field_lines("metadata/metadata");
  const google::protobuf::FileDescriptor& file = *metadata::Command::descriptor()->file();
  auto now = test::field_lines(file);
  for (int i = 0; i < file.dependency_count(); ++i) {
    std::ranges::copy(test::field_lines(*file.dependency(i)), std::back_inserter(now));
  }
  std::ranges::copy(test::field_lines(*metadata::Right::descriptor()->file()), std::back_inserter(now));
  EXPECT_THAT(test::lines_without(golden, now), ::testing::IsEmpty()) << "bytes that others rely on have changed";
  EXPECT_THAT(test::lines_without(now, golden), ::testing::IsEmpty()) << "new fields: add them to the golden file";
}

}  // namespace
}  // namespace walrus
