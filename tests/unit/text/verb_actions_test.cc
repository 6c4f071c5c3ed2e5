#include "text/verb_actions.h"

#include <gmock/gmock.h>

#include <fstream>
#include <map>

#include "access/authorizer.h"
#include "protocol/request_parsers.h"
#include "tests/unit/access/access_fixture.h"

namespace walrus::access {
namespace {

using metadata::Operation;
using metadata::Resource;
using protocol::Verb;
using ::testing::HasSubstr;

/// A request of each verb, about topic `logs` and group `readers`.
const std::map<Verb, std::string>& requests() {
  static const std::map<Verb, std::string> all = {{Verb::kRegister, "REGISTER logs"},
                                                  {Verb::kPut, "PUT logs x"},
                                                  {Verb::kAppend, "APPEND logs x"},
                                                  {Verb::kExpect, "EXPECT logs 0 x"},
                                                  {Verb::kMput, std::string("MPUT logs 1\n\2\0\0\0\0x", 18)},
                                                  {Verb::kFence, "FENCE logs 1"},
                                                  {Verb::kProducer, "PRODUCER me"},
                                                  {Verb::kHello, "HELLO"},
                                                  {Verb::kGet, "GET logs"},
                                                  {Verb::kFetch, "FETCH logs 0"},
                                                  {Verb::kRead, "READ logs readers"},
                                                  {Verb::kCommit, "COMMIT logs readers 0"},
                                                  {Verb::kSeek, "SEEK logs readers 0"},
                                                  {Verb::kForget, "FORGET logs readers"},
                                                  {Verb::kCursors, "CURSORS logs"},
                                                  {Verb::kQueue, "QUEUE logs readers tries=3"},
                                                  {Verb::kLease, "LEASE logs readers"},
                                                  {Verb::kAck, "ACK logs readers 0"},
                                                  {Verb::kNack, "NACK logs readers 0"},
                                                  {Verb::kExtend, "EXTEND logs readers 0"},
                                                  {Verb::kState, "STATE logs"},
                                                  {Verb::kMetrics, "METRICS"},
                                                  {Verb::kStats, "STATS"},
                                                  {Verb::kTopics, "TOPICS"},
                                                  {Verb::kDescribe, "DESCRIBE logs"},
                                                  {Verb::kSettings, "SETTINGS logs"},
                                                  {Verb::kDefaults, "DEFAULTS"},
                                                  {Verb::kPreview, "PREVIEW DELETE logs"},
                                                  {Verb::kCreate, "CREATE logs"},
                                                  {Verb::kAlter, "ALTER logs replicas=1"},
                                                  {Verb::kTrim, "TRIM logs 0"},
                                                  {Verb::kDelete, "DELETE logs"},
                                                  {Verb::kRecover, "RECOVER logs lose-data"},
                                                  {Verb::kRestore, "RESTORE logs at=1"},
                                                  {Verb::kCheckpoint, "CHECKPOINT"},
                                                  {Verb::kScrub, "SCRUB"},
                                                  {Verb::kApi, "API GET /v1/topics"},
                                                  {Verb::kNodes, "NODES"},
                                                  {Verb::kDrain, "DRAIN 1"},
                                                  {Verb::kTransactions, "TRANSACTIONS"},
                                                  {Verb::kAbort, "ABORT billing"},
                                                  {Verb::kMirrors, "MIRRORS"},
                                                  {Verb::kMirror, "MIRROR PAUSE old"},
                                                  {Verb::kRemove, "REMOVE 1"},
                                                  {Verb::kAuth, "AUTH SCRAM-SHA-256 x"},
                                                  {Verb::kUsers, "USERS"},
                                                  {Verb::kSetUser, "SETUSER bob admin=1"},
                                                  {Verb::kDelUser, "DELUSER bob"},
                                                  {Verb::kRights, "RIGHTS"},
                                                  {Verb::kGrant, "GRANT bob read topic=logs"},
                                                  {Verb::kRevoke, "REVOKE bob read topic=logs"}};
  return all;
}

/// The arguments of GRANT for each ACL that the verb needs.
std::vector<std::string> grants_for(const RequiredAcls& needs) {
  std::vector<std::string> grants;
  const auto add = [&](const std::optional<Operation>& operation, const char* resource) {
    if (operation) grants.push_back(std::string(word_for(*operation)) + " " + resource);
  };
  add(needs.topic, "topic=logs");
  add(needs.group, "group=readers");
  add(needs.cluster, "cluster");
  return grants;
}

class AuthorizerTest : public AccessTest {
 protected:
  Status check(const std::string& user, const std::string& request) {
    Caller asking = caller(user);
    const auto parsed = protocol::parse_request(request);
    EXPECT_TRUE(parsed) << request;
    return parsed ? text::authorize(front_.authorizer, asking, *parsed) : fail(parsed.error());
  }
  bool allows(const std::string& user, const std::string& request) {
    const Status allowed = check(user, request);
    if (!allowed) EXPECT_EQ(allowed.error().code, ErrorCode::kNotAllowed) << request;
    return allowed.has_value();
  }
};

TEST_F(AuthorizerTest, AsksOfEveryVerbForAllItsRightsAndForNothingElse) {
  set_user("alice");
  for (const Verb verb : protocol::all_verbs()) {
    ASSERT_TRUE(requests().contains(verb)) << "a new verb needs a request here: " << protocol::verb_word(verb);
    const std::string& request = requests().at(verb);
    EXPECT_TRUE(allows("root", request)) << request;
    const std::vector<std::string> grants = grants_for(acls_for(text::action_of(verb)));
    if (grants.empty() && verb != Verb::kProducer) {
      EXPECT_TRUE(allows("alice", request)) << request;
      continue;
    }
    for (const std::string& missing : grants) {
      for (const std::string& each : grants) grant("alice", each, each == missing);
      EXPECT_FALSE(allows("alice", request)) << request << " without " << missing;
    }
    for (const std::string& each : grants) grant("alice", each);
    if (verb == Verb::kProducer) {
      EXPECT_FALSE(allows("alice", request));
      grant("alice", "write topic=any");
    }
    EXPECT_TRUE(allows("alice", request)) << request;
    for (const std::string& each : grants) grant("alice", each, true);
    grant("alice", "write topic=any", true);
  }
}

TEST_F(AuthorizerTest, HasTheTableOfTheDocument) {
  std::ifstream file(WALRUS_DOCS_DIR "/reference/text-protocol.md");
  std::string document(std::istreambuf_iterator<char>(file), {});
  document.erase(0, document.find("| request | needs |"));
  for (const Verb verb : protocol::all_verbs()) {
    const RequiredAcls needs = acls_for(text::action_of(verb));
    std::string row = "`" + std::string(protocol::verb_word(verb)) + "`";
    const auto at = document.find(row);
    ASSERT_NE(at, std::string::npos) << row;
    const std::string line = document.substr(at, document.find('\n', at) - at);
    const auto expect_word = [&](const std::optional<Operation>& operation, const std::string& resource) {
      if (operation) EXPECT_THAT(line, HasSubstr(std::string(word_for(*operation)) + " " + resource));
    };
    expect_word(needs.topic, "topic");
    expect_word(needs.group, "group");
    expect_word(needs.cluster, "cluster");
  }
}

TEST_F(AuthorizerTest, SaysTheSameOfTopicsThatAreThereAndOfOthers) {
  set_user("alice");
  create_topic("logs");
  const std::string of_known = check("alice", "PUT logs x").error().message();
  EXPECT_EQ(of_known, "not allowed: user alice has no right to write topic logs");
  std::string of_unknown = check("alice", "PUT none x").error().message();
  of_unknown.replace(of_unknown.find("none"), 4, "logs");
  EXPECT_EQ(of_unknown, of_known);
  EXPECT_EQ(check("ANONYMOUS", "PUT logs x").error().message(), "not allowed: log in first, to write topic logs");
}

TEST_F(AuthorizerTest, ListsAllTopicsOnlyToAUserWhoIsDeniedNone) {
  set_user("alice");
  Caller alice = caller("alice");
  grant("alice", "read topics=*");  // the topics whose names begin with a star
  EXPECT_FALSE(front_.authorizer.may_see_topic(alice, metadata::kAny));
  grant("alice", "read topic=*");
  EXPECT_TRUE(front_.authorizer.may_see_topic(alice, metadata::kAny));
  grant("alice", "deny=1 all topic=payroll");
  EXPECT_FALSE(front_.authorizer.may_see_topic(alice, metadata::kAny));
  EXPECT_FALSE(front_.authorizer.may_see_topic(alice, "payroll"));
  EXPECT_TRUE(front_.authorizer.may_see_topic(alice, "logs"));
  EXPECT_FALSE(allows("ANONYMOUS", "TOPICS"));
}

TEST_F(AuthorizerTest, TakesPartitionsForTheirTopic) {
  create_topic("logs");
  set_user("alice");
  grant("alice", "write topic=logs");
  EXPECT_TRUE(allows("alice", "PUT logs#3 x"));
  EXPECT_FALSE(allows("alice", "PUT other#3 x"));
}

TEST_F(AuthorizerTest, SaysTheSameOfPartitionsWhetherTheirTopicIsThereOrNot) {
  set_user("alice");
  const std::string before = check("alice", "STATE logs#1").error().message();
  create_topic("logs");
  EXPECT_EQ(check("alice", "STATE logs#1").error().message(), before);
}

TEST_F(AuthorizerTest, LetsNoDenyBeAvoidedByATopicThatIsNamedLikeAPartition) {
  create_topic("jobs#1");  // as earlier versions allowed
  set_user("alice");
  grant("alice", "write topic=jobs");
  EXPECT_FALSE(allows("alice", "PUT jobs#1 x")) << "it is another topic";
  grant("alice", "write topic=*");
  EXPECT_TRUE(allows("alice", "PUT jobs#1 x"));
  grant("alice", "deny=1 write topic=jobs");
  EXPECT_FALSE(allows("alice", "PUT jobs#1 x"));
}

TEST_F(AuthorizerTest, KnowsTheOwnerOfACertificateByNameAndBySubject) {
  grant("*", "read topic=*");
  Caller owner{.address = "10.0.0.1"};
  front_.authorizer.log_in_certificate(owner, "CN=app,O=Shop");
  EXPECT_TRUE(front_.authorizer.may(owner, Operation::kRead, Resource::kTopic, "logs"));
  grant("CN=app,O=Shop", "deny=1 read topic=logs");
  EXPECT_FALSE(front_.authorizer.may(owner, Operation::kRead, Resource::kTopic, "logs"));

  grant("CN=app,O=Shop", "write topic=logs");
  Caller impostor{.address = "10.0.0.1"};
  front_.authorizer.log_in_certificate(impostor, R"(CN=CN\=app\,O\=Shop)");
  EXPECT_TRUE(front_.authorizer.may(owner, Operation::kWrite, Resource::kTopic, "logs"));
  EXPECT_FALSE(front_.authorizer.may(impostor, Operation::kWrite, Resource::kTopic, "logs"));
}

TEST_F(AuthorizerTest, CanRequireALoginWhateverTheRightsSay) {
  set_user("alice");
  grant("*", "read topic=news");
  const Authorizer authorizer(client_, {.requires_login = true});
  Caller nobody{.address = "10.0.0.1"};
  Caller alice = caller("alice");
  EXPECT_TRUE(authorizer.needs_authentication(nobody));
  EXPECT_FALSE(authorizer.may(nobody, Operation::kRead, Resource::kTopic, "news"));
  EXPECT_TRUE(authorizer.may(alice, Operation::kRead, Resource::kTopic, "news"));
}

TEST_F(AuthorizerTest, LetsWhoKnowsATopicRegisterItAgain) {
  set_user("alice");
  grant("alice", "write topic=logs");
  EXPECT_FALSE(allows("alice", "REGISTER logs"));
  create_topic("logs");
  EXPECT_TRUE(allows("alice", "REGISTER logs"));
  EXPECT_FALSE(allows("alice", "REGISTER other"));
  grant("alice", "create cluster");
  EXPECT_TRUE(allows("alice", "REGISTER other"));
}

TEST_F(AuthorizerTest, AsksForTheTopicOfDeadLetters) {
  set_user("alice");
  grant("alice", "read topic=logs");
  grant("alice", "read group=readers");
  EXPECT_TRUE(allows("alice", "QUEUE logs readers dead="));
  EXPECT_FALSE(allows("alice", "QUEUE logs readers dead=payroll"));
  grant("alice", "write topic=payroll");
  EXPECT_TRUE(allows("alice", "QUEUE logs readers dead=payroll"));
}

TEST_F(AuthorizerTest, LetsUsersChangeTheirOwnPasswordAndNoMore) {
  set_user("alice");
  const std::string password = " new=0 scram-sha-256=4096:AAAA:AAAA:AAAA";
  EXPECT_TRUE(allows("alice", "SETUSER alice" + password));
  EXPECT_FALSE(allows("alice", "SETUSER bob" + password));
  EXPECT_FALSE(allows("alice", "SETUSER alice admin=1" + password));
  EXPECT_FALSE(allows("alice", "SETUSER alice" + password + " admin=1"));
  EXPECT_FALSE(allows("alice", "SETUSER alice new=1 scram-sha-256=4096:AAAA:AAAA:AAAA"));  // as if alice was deleted
  EXPECT_FALSE(allows("alice", "SETUSER alice rate=0"));
}

TEST_F(AuthorizerTest, ForgetsAUserAtOnce) {
  set_user("alice", true);
  Caller alice = caller("alice");
  EXPECT_TRUE(front_.authorizer.may(alice, Operation::kWrite, Resource::kTopic, "logs"));
  metadata::Command command;
  command.mutable_delete_user()->set_name("alice");
  apply(command);
  grant("alice", "write topic=logs");  // as for a certificate of that name
  EXPECT_FALSE(front_.authorizer.may(alice, Operation::kWrite, Resource::kTopic, "logs"));
  EXPECT_THAT(front_.authorizer.check(alice, Operation::kWrite, Resource::kTopic, "logs").error().detail,
              HasSubstr("was deleted"));
}

TEST_F(AuthorizerTest, KnowsWhoMayDoNothingBeforeALogin) {
  EXPECT_TRUE(front_.authorizer.needs_authentication({.address = "10.0.0.1"}));
  EXPECT_FALSE(front_.authorizer.needs_authentication(caller("alice")));
  grant("*", "read topic=news");
  EXPECT_FALSE(front_.authorizer.needs_authentication({.address = "10.0.0.1"}));
}

TEST_F(AuthorizerTest, LetsNoRequestInBeforeTheNodeHasHeardFromItsCluster) {
  testing_fakes::FakeMetadata unheard;
  testing_fakes::FakeMetadataClient client(unheard, loop_);
  const Authorizer without_users(client);
  const Authorizer with_users(client, {.stored = front_.authorizer.access()});
  EXPECT_FALSE(without_users.allows_all());
  Caller root = caller("root");
  Caller nobody{.address = "10.0.0.1"};
  for (const auto& [verb, text] : requests()) {
    if (verb == Verb::kMetrics || verb == Verb::kStats) continue;
    const protocol::Request request = protocol::parse_request(text).value();
    EXPECT_EQ(text::authorize(without_users, nobody, request).error().code, ErrorCode::kRaftNotInitialized) << text;
    EXPECT_EQ(text::authorize(with_users, root, request).error().code, ErrorCode::kRaftNotInitialized) << text;
  }
  const protocol::Request metrics = protocol::parse_request("METRICS").value();
  EXPECT_TRUE(text::authorize(without_users, nobody, metrics));
  EXPECT_TRUE(text::authorize(with_users, root, metrics));
  EXPECT_EQ(text::authorize(with_users, nobody, metrics).error().code, ErrorCode::kNotAllowed);
}

TEST_F(AuthorizerTest, EndsALoginWithItsPassword) {
  const protocol::Request put = protocol::parse_request("PUT logs x").value();
  Caller earlier = caller("root");
  EXPECT_TRUE(text::authorize(front_.authorizer, earlier, put));
  set_user("root", true, "another");
  Caller later = caller("root");
  EXPECT_TRUE(text::authorize(front_.authorizer, later, put));
  EXPECT_THAT(text::authorize(front_.authorizer, earlier, put).error().detail, HasSubstr("log in again"));
  EXPECT_FALSE(text::authorize(front_.authorizer, earlier,
                               *protocol::parse_request("SETUSER root new=0 scram-sha-256=4096:AA:AA:AA")));
}

TEST_F(AuthorizerTest, ShowsNobodyInWhileTheFirstUserIsMade) {
  testing_fakes::FakeMetadata fresh;
  testing_fakes::FakeMetadataClient client(fresh, loop_);
  fresh.add_node(NodeId(1));
  world_.run_for(std::chrono::milliseconds(1));
  const Authorizer authorizer(client, {.awaits_user = true});
  Caller nobody{.address = "10.0.0.1"};
  const Status refused = text::authorize(authorizer, nobody, *protocol::parse_request("PUT logs x"));
  EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
  EXPECT_TRUE(text::authorize(Authorizer(client), nobody, *protocol::parse_request("PUT logs x")));
}

}  // namespace
}  // namespace walrus::access
