#include "backup/format/catalog.h"

#include <gtest/gtest.h>

#include "tests/fakes/sim_bucket.h"

namespace walrus::backup {
namespace {

using object_store::BlockingBucket;
using object_store::SimBucket;

TEST(BucketFormat, MarkersAndClaimsKeepTheirBytes) {
  SimBucket objects;
  BlockingBucket bucket(objects);
  metadata::BackupState before;
  before.add_ancestors(0xa);
  before.set_timeline(0xb);
  ASSERT_TRUE(BlockingBucket::run(create_timeline(bucket, 0xc, before, {48, 1'000, true}, {})));
  const std::string_view marker = objects.objects["timelines/000000000000000c"].view();
  EXPECT_EQ(marker,
            "walrus timeline 1\n000000000000000a\n000000000000000b\nshares checkpoints up to 48\n"
            "its own history since 1000\nrestored from a partial checkpoint\n");
  EXPECT_EQ(parse_marker(marker).began_ms, 1'000);
  EXPECT_TRUE(parse_marker(marker).from_partial);
  EXPECT_EQ(parse_marker(marker).ancestors, (std::vector<Timeline>{0xa, 0xb}));
  EXPECT_EQ(parse_marker(marker).shared, 48U);
  const std::string claim = "000000000000000c/claims/00000000000000000007-00000000000000ff";
  EXPECT_EQ((ClaimName{0xc, 7, 0xff}.key()), claim);
  EXPECT_EQ(ClaimName::parse(claim + ".new").value().token, 0xffU);
}

}  // namespace
}  // namespace walrus::backup
