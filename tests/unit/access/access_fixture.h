// A cluster with users, and the AuthContext of one loop.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "access/auth_context.h"
#include "io/sim/sim_loop.h"
#include "metadata/state/access/access_changes.h"
#include "tests/fakes/fake_metadata.h"
#include "text/admin/requests.h"

namespace walrus::access {

inline constexpr const char* kPassword = "right";

class AccessTest : public testing::Test {
 protected:
  /// The user `root` may do everything, and others nothing yet.
  AccessTest() { set_user("root", true); }

  void set_user(const std::string& name, bool administrator = false, const char* password = kPassword) {
    metadata::Command command;
    metadata::SetUser& user = *command.mutable_set_user();
    user.set_name(name);
    user.set_administrator(administrator);
    user.set_secret("secret");
    const auto hash = security::ScramHash::kSha256;
    metadata::write_credential(hash, security::make_credential(hash, password, "0123456789abcdef", 4096),
                               *user.add_credentials());
    apply(command);
  }
  /// Grants or revokes the ACLs in `text`, which has the syntax of GRANT and REVOKE.
  void grant(const std::string& user, const std::string& text, bool revoke = false) {
    const auto acls = text::parse_acls(user, text);
    ASSERT_TRUE(acls) << acls.error().message();
    metadata::Command command;
    for (const metadata::Acl& acl : *acls) {
      metadata::ChangeRights& change = *command.mutable_change_rights();
      metadata::write_acl(acl, revoke ? *change.add_remove() : *change.add_add());
    }
    apply(command);
  }
  void create_topic(const std::string& name) {
    metadata_.add_node(NodeId(1));
    metadata::Command command;
    command.mutable_create_topic()->set_name(name);
    apply(command);
  }
  void apply(const metadata::Command& command) {
    const metadata::Applied applied = metadata_.apply(command);
    ASSERT_TRUE(applied.status) << applied.status.error().message();
    world_.run_for(std::chrono::milliseconds(1));
  }

  /// A caller that has logged in with the current password of `user`, if that user exists.
  Caller caller(const std::string& user) const {
    const auto& users = front_.authorizer.access()->users;
    const auto found = users.find(user);
    return {.address = "10.0.0.1",
            .user = user,
            .stored_key = found == users.end() ? "" : found->second.credentials.begin()->second.stored_key};
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata metadata_;
  testing_fakes::FakeMetadataClient client_{metadata_, loop_};
  security::PasswordChecker passwords_;
  LoginCounters counters_;
  AuthContext front_{loop_, client_, passwords_, counters_};
};

}  // namespace walrus::access
