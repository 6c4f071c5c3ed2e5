#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "object_store/directory.h"
#include "object_store/open.h"
#include "object_store/refusal.h"
#include "object_store/s3.h"
#include "tests/harness/temp_dir.h"

namespace walrus::object_store {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Signs with the keys and the time of Amazon's "Signature Calculations for the Authorization Header".
std::string example_signature(http_client::Request request) {
  request.headers["host"] = "examplebucket.s3.amazonaws.com";
  request.headers["x-amz-content-sha256"] = sha256_hex(request.body);
  sign(request, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1", 1'369'353'600);
  const std::string& header = request.headers["authorization"];
  return header.substr(header.rfind('=') + 1);
}

TEST(Signer, GivesTheSignaturesOfAmazonsExamples) {
  EXPECT_EQ(example_signature({.method = "GET", .path = "/test.txt", .headers = {{"range", "bytes=0-9"}}}),
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_EQ(example_signature(
                {.method = "PUT",
                 .path = http_client::url_encoded("/test$file.text", true),
                 .headers = {{"date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                 .body = "Welcome to Amazon S3."}),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  EXPECT_EQ(example_signature({.method = "GET", .path = "/", .query = {{"lifecycle", ""}}}),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  EXPECT_EQ(example_signature({.method = "GET", .path = "/", .query = {{"prefix", "J"}, {"max-keys", "2"}}}),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(Listing, HasTheFoldersOfAShallowRequestButNoEmptyFolderObjects) {
  const std::string page =
      "<ListBucketResult><IsTruncated>false</IsTruncated><Prefix>p/</Prefix><Contents><Key>p/</Key><Size>0</Size></"
      "Contents>"
      "<Contents><Key>p/a</Key><Size>12</Size></Contents>"
      "<CommonPrefixes><Prefix>p/b/</Prefix></CommonPrefixes></ListBucketResult>";
  EXPECT_THAT(parse_listing(page, "p/").value().keys, ElementsAre("a", "b/"));
  EXPECT_EQ(parse_listing(page, "p/").value().sizes.at("a"), 12U);
}

TEST(Listing, EndsOnlyWhereACompletePageSaysSo) {
  const std::string page =
      "<?xml version='1.0'?><ListBucketResult xmlns='a/b'><IsTruncated>false</IsTruncated><Marker/>"
      "<Contents><Key>p/a&amp;&#39;b</Key><Size>1</Size></Contents></ListBucketResult>";
  EXPECT_THAT(parse_listing(page, "p/").value().keys, ElementsAre("a&'b"));
  for (std::size_t size = 0; size < page.size(); ++size) {
    EXPECT_FALSE(parse_listing(page.substr(0, size), "p/")) << size;
  }
  EXPECT_FALSE(parse_listing(page, "other/"));
  EXPECT_FALSE(parse_listing("<Error><Code>InternalError</Code></Error>", ""));
  EXPECT_FALSE(parse_listing("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>", ""));
}

TEST(BucketKeys, AreReadInTheFormsThatPeopleHave) {
  for (const char* text :
       {"[other]\naws_access_key_id=x\n[default]\r\naws_access_key_id = id\r\naws_secret_access_key = a=b\r\n",
        "[only]\naws_access_key_id=id\naws_secret_access_key=a=b",
        "export AWS_ACCESS_KEY_ID=\"id\"\nAWS_SECRET_ACCESS_KEY='a=b'",
        R"({"AccessKeyId": "id", "SecretAccessKey": "a=b"})"}) {
    const Keys keys = parse_keys(text).value();
    EXPECT_EQ(keys.id + " " + keys.secret, "id a=b");
  }
  EXPECT_FALSE(parse_keys("hunter2").error().message().contains("hunter2"));
}

TEST(BucketKeys, ComeFromTheNamedProfileOrNone) {
  const std::string keys = "\naws_access_key_id=id\naws_secret_access_key=s\n";
  EXPECT_TRUE(parse_keys("[default]\nregion=x\n[ profile backup ]" + keys, "backup"));
  EXPECT_TRUE(parse_keys(keys, "backup")) << "a file of variables has no profiles";
  EXPECT_THAT(parse_keys("[default]" + keys, "backup").error().detail, HasSubstr("backup (AWS_PROFILE)"));
}

TEST(BucketKeys, OfAContainerComeFromWhereEcsSays) {
  EXPECT_EQ(container_url("", "/v2/task", "http://other"), "http://169.254.170.2/v2/task");
  EXPECT_EQ(container_url("", "", "http://other/keys"), "http://other/keys");
  EXPECT_EQ(container_url("http://named/", "/v2/task", ""), "http://named/v2/task");
  EXPECT_EQ(container_url("http://named/keys", "/v2/task", ""), "http://named/keys");
  EXPECT_EQ(container_url("", "", ""), "");
}

TEST(Refusal, HasTheMessageAndTheRequestButNoSecret) {
  const auto text_of = [](const std::string& message) {
    return read_refusal(
               {403, "<Error><Code>No</Code><Message>" + message + "</Message><RequestId>7</RequestId></Error>"},
               {"hunter2", ""})
        .text;
  };
  EXPECT_EQ(text_of("hunter2 is\nhunter2."), "status 403 No: *** is\\x0a*** (request 7)");
  EXPECT_EQ(text_of("\xff"), "status 403 No (request 7)");
  EXPECT_THAT(text_of(std::string(297, 'x') + "hunter2"), testing::EndsWith("x*** (request 7)"));
  EXPECT_THAT(text_of(std::string(299, 'x') + "ü"), testing::EndsWith("x (request 7)"));
  EXPECT_EQ(read_refusal({502, "<html>"}, {}).text, "status 502");
}

TEST(BucketSettings, HaveNoDefaultServerAndNeverRepeatASecret) {
  EXPECT_EQ(canonical_location("S3://name//a/"), "s3://name/a");
  EXPECT_EQ(canonical_location("file:///mnt/a/"), "/mnt/a");
  EXPECT_FALSE(canonical_location("s3://id:hunter2@name").error().message().contains("hunter2"));
  EXPECT_THAT(open_backend({"s3://name"}).error().detail, HasSubstr("no defaults"));
  EXPECT_THAT(open_backend({"s3://name", "http://127.0.0.1:1", "instance"}).error().detail, HasSubstr("needs the URL"));
  EXPECT_FALSE(open_backend({"s3://name", "http://127.0.0.1:1", "id:hunter2"}).error().detail.contains("hunter2"));
  EXPECT_FALSE(open_backend({"s3://name", "http://id:hunter2@127.0.0.1:1", "none"}).error().detail.contains("hunter2"));
  EXPECT_FALSE(open_backend({"/mnt/a", "http://127.0.0.1:1"}));
}

TEST(DirectoryBucket, ListsInPagesAndIsNeverCreated) {
  const test::TempDir folder;
  const std::string root = folder / "bucket";
  DirectoryBackend backend(root);
  BlockingBucket bucket(backend);
  EXPECT_FALSE(BlockingBucket::run(bucket.put("a/b/c", "hello")));
  std::filesystem::create_directories(root + "/many");
  ASSERT_TRUE(BlockingBucket::run(bucket.put("z/b/c", "hello")));
  EXPECT_EQ(BlockingBucket::run(bucket.get("z/b/c", 1, 3)).value().view(), "ell");
  EXPECT_FALSE(BlockingBucket::run(bucket.get("z/b/c", 3, 3)));
  for (std::size_t i = 0; i <= kKeysPerPage; ++i) std::ofstream(fmt::format("{}/many/{}", root, i)).flush();
  EXPECT_EQ(BlockingBucket::run(bucket.list("")).value().size(), kKeysPerPage + 2);
  EXPECT_TRUE(BlockingBucket::run(bucket.remove({"z/b/c", "z/b/c"})));
  EXPECT_FALSE(std::filesystem::exists(root + "/z"));
}

TEST(DirectoryBucket, AFailedWriteLeavesNoFile) {
  const test::TempDir folder;
  const std::string root = folder / "bucket";
  std::filesystem::create_directories(root + "/a/taken/by/a/folder");
  DirectoryBackend backend(root);
  BlockingBucket bucket(backend);
  EXPECT_FALSE(BlockingBucket::run(bucket.put("a/taken", "hello")));
  EXPECT_FALSE(std::filesystem::exists(root + "/a/taken.new"));
}

}  // namespace
}  // namespace walrus::object_store
