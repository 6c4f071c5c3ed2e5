// Users and ACLs in the cluster's state.
#include "metadata/state/access/access.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "metadata/state/access/access_changes.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"
#include "tests/fakes/test_seed.h"

namespace walrus::metadata {
namespace {

class ClusterAccess : public testing::Test {
 protected:
  Status apply(const Command& command) {
    Status status = state_.apply(++index_, command);
    // Whatever the command did, a snapshot restores to the same state.
    ClusterState restored;
    EXPECT_TRUE(restored.restore(state_.snapshot()));
    EXPECT_EQ(restored.snapshot(), state_.snapshot());
    return status;
  }
  void create_topic() {
    Command node;
    node.mutable_upsert_node()->set_node_id(1);
    node.mutable_upsert_node()->set_disk_id(uuid_bytes(Uuid(1, 1)));
    node.mutable_upsert_node()->set_raft_id(1);
    ASSERT_TRUE(apply(node));
    Command topic;
    topic.mutable_create_topic()->set_name("logs");
    ASSERT_TRUE(apply(topic));
  }
  static Command user(const std::string& name, bool administrator, SetUser::Must must = SetUser::BE_NEW) {
    Command command;
    SetUser& change = *command.mutable_set_user();
    change.set_name(name);
    change.set_must(must);
    change.set_administrator(administrator);
    change.set_secret("secret of " + name);
    write_credential(security::ScramHash::kSha256,
                     {.salt = "salt", .iterations = 4096, .stored_key = "key", .server_key = "key"},
                     *change.add_credentials());
    return command;
  }
  static Command remove_all(std::string_view name) {
    Command command;
    for (const Acl& right : all_acls(name)) {
      write_acl(right, *command.mutable_change_rights()->add_remove());
    }
    return command;
  }
  AccessPtr access() { return state_.view()->access(); }
  bool may_write(std::string_view name) {
    return access()->allows({.user = name, .address = "10.0.0.1"}, Operation::kWrite, Resource::kTopic, "logs");
  }

  ClusterState state_;
  Version index_ = 0;
};

TEST_F(ClusterAccess, LetsClientsGoOnWhenAClusterInUseGetsItsFirstUser) {
  create_topic();
  EXPECT_EQ(access(), nullptr);
  ASSERT_TRUE(apply(user("root", true)));
  EXPECT_TRUE(may_write("root"));
  EXPECT_TRUE(may_write(kAnonymous));
  EXPECT_FALSE(may_write("bob"));
  ASSERT_TRUE(apply(remove_all(kAnonymous)));
  EXPECT_FALSE(may_write(kAnonymous));
}

TEST(ImplicitAcls, BecomeExplicitByAGrantFromLevel7OnAndStaySoInASnapshot) {
  const Acl acl = *all_acls(kAnonymous).begin();
  ChangeRights grant;
  write_acl(acl, *grant.add_add());
  EXPECT_TRUE(is_implicit(nullptr, acl));
  EXPECT_TRUE(is_implicit(change_acls(nullptr, grant, 6).value(), acl));
  Snapshot::Access snapshot;
  write_access(*change_acls(nullptr, grant, 7).value(), snapshot);
  const AccessPtr restored = read_access(snapshot).value();
  EXPECT_FALSE(is_implicit(restored, acl));
  EXPECT_TRUE(is_implicit(restored, *all_acls(kAnonymous).rbegin()));
  ChangeRights revoke;
  write_acl(acl, *revoke.add_remove());
  EXPECT_TRUE(change_acls(restored, revoke, 7).value()->granted_to_anonymous.empty());
}

TEST_F(ClusterAccess, ClosesAnEmptyClusterWithItsFirstAdministrator) {
  ASSERT_TRUE(apply(user("root", true, SetUser::BE_FIRST)));
  EXPECT_TRUE(may_write("root"));
  EXPECT_TRUE(access()->anonymous_hosts().empty());
  const AccessPtr before = access();
  ASSERT_TRUE(apply(user("other", true, SetUser::BE_FIRST)));
  EXPECT_EQ(access(), before);
}

TEST_F(ClusterAccess, AlwaysKeepsSomebodyWhoCanAdminister) {
  ASSERT_TRUE(apply(user("root", true)));
  ASSERT_TRUE(apply(user("bob", false)));
  Command deletion;
  deletion.mutable_delete_user()->set_name("root");
  EXPECT_EQ(apply(deletion).error().code, ErrorCode::kRefused);
  EXPECT_EQ(apply(remove_all("root")).error().code, ErrorCode::kRefused);
  Command forget;
  forget.mutable_set_user()->set_name("root");
  forget.mutable_set_user()->add_forget(1);
  EXPECT_EQ(apply(forget).error().code, ErrorCode::kRefused);
  ASSERT_TRUE(apply(user("bob", true, SetUser::BE_KNOWN)));
  EXPECT_TRUE(apply(deletion));
  EXPECT_FALSE(access()->users.contains("root"));
  EXPECT_FALSE(may_write("root"));
}

TEST_F(ClusterAccess, RefusesWhatCannotBeMeant) {
  ASSERT_TRUE(apply(user("root", true)));
  EXPECT_EQ(apply(user("root", false)).error().code, ErrorCode::kExists);
  EXPECT_EQ(apply(user("bob", false, SetUser::BE_KNOWN)).error().code, ErrorCode::kNotFound);
  for (const std::string_view name : {kAny, kAnonymous, std::string_view()}) {
    EXPECT_EQ(apply(user(std::string(name), false)).error().code, ErrorCode::kInvalidArgument);
  }
  Command strange;
  strange.mutable_change_rights()->add_add()->set_operation(99);
  EXPECT_EQ(apply(strange).error().code, ErrorCode::kInvalidArgument);
}

/// The reference for the authorization check: it looks at every ACL.
bool allowed_by_all(const Access& access, const Access::Client& client, Operation operation, Resource resource,
                    std::string_view name) {
  bool allowed = false;
  for (const Acl& right : access.acls) {
    const bool named = right.prefixed ? name.starts_with(right.name) : right.name == name || right.name == kAny;
    const bool concerns = right.resource == resource && named && (right.user == client.user || right.user == kAny) &&
                          (right.host == client.address || right.host == kAny);
    if (!concerns) continue;
    const bool exact = right.operation == operation || right.operation == Operation::kAll;
    if (right.deny && exact) return false;
    const bool implied = operation == Operation::kDescribe &&
                         (right.operation == Operation::kRead || right.operation == Operation::kWrite ||
                          right.operation == Operation::kDelete || right.operation == Operation::kAlter);
    const bool configs = operation == Operation::kDescribeConfigs && right.operation == Operation::kAlterConfigs;
    if (!right.deny) allowed |= exact || implied || configs;
  }
  return allowed;
}

TEST(AccessRights, ApplyADenyThatNamesItsUserWithAType) {
  Access access;
  access.acls = all_acls(kAny);
  access.acls.insert({.resource = Resource::kTopic, .name = "pay", .user = "user:shop", .deny = true});
  const auto reads = [&](std::string_view user) {
    return access.allows({.user = user, .address = "10.0.0.1"}, Operation::kRead, Resource::kTopic, "pay");
  };
  EXPECT_FALSE(reads("shop"));
  EXPECT_TRUE(reads("billing"));
  access.users["user:shop"] = {};
  EXPECT_TRUE(reads("shop"));
  EXPECT_FALSE(reads("user:shop"));
}

TEST(AccessRights, AreFoundByNameAsIfAllWereLookedAt) {
  std::mt19937_64 random(test_seed());
  const auto name = [&] {
    std::string text;
    for (auto size = random() % 5; size > 0; --size) text += static_cast<char>('a' + random() % 2);
    return text;
  };
  const auto operation = [&] { return static_cast<Operation>(2 + random() % 11); };
  const std::string users[] = {"alice", "bob", std::string(kAny), std::string(kAnonymous)};
  const std::string hosts[] = {"10.0.0.1", "10.0.0.2", std::string(kAny)};
  std::size_t allowed = 0;
  std::size_t denied = 0;
  for (int round = 0; round < 60; ++round) {
    Access access;
    for (auto count = random() % 40; count > 0; --count) {
      access.acls.insert({.resource = random() % 2 == 0 ? Resource::kTopic : Resource::kGroup,
                          .prefixed = random() % 2 == 0,
                          .name = random() % 8 == 0 ? std::string(kAny) : name(),
                          .user = users[random() % 4],
                          .host = hosts[random() % 3],
                          .operation = operation(),
                          .deny = random() % 5 == 0});
    }
    for (int question = 0; question < 200; ++question) {
      const Access::Client client{.user = users[random() % 2 == 0 ? 0 : 3], .address = hosts[random() % 2]};
      const std::string asked = name();
      const Operation wanted = operation();
      const bool expected = allowed_by_all(access, client, wanted, Resource::kTopic, asked);
      ASSERT_EQ(access.allows(client, wanted, Resource::kTopic, asked), expected) << asked;
      (expected ? allowed : denied) += 1;
    }
  }
  EXPECT_GT(allowed, 500U);
  EXPECT_GT(denied, 500U);
}

}  // namespace
}  // namespace walrus::metadata
