// Both sides of TLS over a pair of sockets, with certificates made by openssl.
#include "security/tls_session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <fcntl.h>
#include <fstream>
#include <random>
#include <unistd.h>

#include "security/tls_context.h"
#include "tests/fakes/test_seed.h"
#include "tests/fakes/tls_records.h"
#include "tests/harness/certificates.h"
#include "tests/harness/temp_dir.h"

namespace walrus::security {
namespace {

using ::testing::HasSubstr;

/// The result of a handshake: the error of each side, empty if it had none.
struct Agreed {
  std::string client;
  std::string server;
};

class TlsSessions : public ::testing::Test {
 protected:
  // Not in SetUpTestSuite(): if that fails, ctest reports the suite's tests as skipped.
  TlsSessions() {
    for (const char* ca : {"ca", "clients", "stranger"}) certificates_.make_ca(ca);
    certificates_.make({.name = "node"});
    certificates_.make({.name = "elsewhere", .hosts = "DNS:elsewhere.example"});
    certificates_.make({.name = "old", .expired = true});
    certificates_.make({.name = "alice", .ca = "clients", .hosts = ""});
    certificates_.make({.name = "mallory", .ca = "stranger", .hosts = ""});
  }

  TlsFiles files(const std::string& name, const std::string& ca) const {
    TlsFiles files;
    if (!name.empty()) files = {.certificate = certificates_.certificate(name), .key = certificates_.key(name)};
    if (!ca.empty()) files.ca = certificates_.certificate(ca);
    return files;
  }
  std::shared_ptr<const TlsContext> server(const std::string& name, OtherSide clients = OtherSide::kUnknown) const {
    return TlsContext::for_server(files(name, "clients"), clients).value();
  }
  std::shared_ptr<const TlsContext> client(const std::string& name = "", const std::string& ca = "ca") const {
    return TlsContext::for_client(files(name, ca)).value();
  }

  /// Sockets with so little room that large writes stop in the middle.
  void connect(const TlsContext& client_context, const TlsContext& server_context, const std::string& host) {
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets_), 0);
    const int room = 8'192;
    for (const int socket : sockets_) ::setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &room, sizeof room);
    client_ = std::make_unique<TlsSession>(client_context, sockets_[0], host);
    server_ = std::make_unique<TlsSession>(server_context, sockets_[1]);
  }
  void TearDown() override {
    client_.reset();
    server_.reset();
    for (const int socket : sockets_) ::close(socket);
  }

  /// Runs the handshake until both sides are done or one has failed; then lets each side see the outcome.
  Agreed agree() {
    char ignored[16];
    for (int i = 0; i < 20; ++i) {
      client_->shake_hands();
      server_->shake_hands();
    }
    client_->read(ignored);
    server_->read(ignored);
    return {.client = client_->why(), .server = server_->why()};
  }

  test::TempDir folder_;
  test::Certificates certificates_{folder_.path()};
  int sockets_[2] = {-1, -1};
  std::unique_ptr<TlsSession> client_;
  std::unique_ptr<TlsSession> server_;
};

TEST_F(TlsSessions, CarryAnyBytesBothWays) {
  connect(*client("alice"), *server("node", OtherSide::kMustShow), "localhost");
  const Agreed agreed = agree();
  ASSERT_EQ(agreed.client + agreed.server, "");
  EXPECT_EQ(server_->other_owner().subject, "CN=alice");
  std::mt19937_64 random(test_seed());
  std::string sent(3 << 20, '\0');
  for (char& byte : sent) byte = static_cast<char>(random());
  for (auto [from, to] : {std::pair(client_.get(), server_.get()), std::pair(server_.get(), client_.get())}) {
    std::string got;
    std::size_t written = 0;
    std::vector<char> buffer(100'000);
    while (got.size() < sent.size()) {
      // Writes pieces of all sizes, as replies lie in memory. After an incomplete write, the same bytes are passed
      // again.
      std::vector<std::string_view> pieces;
      std::mt19937_64 sizes(written);
      for (std::size_t at = written; at < sent.size() && pieces.size() < 60;) {
        const std::size_t size =
            std::min<std::size_t>(sizes() % 3 == 0 ? sizes() % 60'000 : sizes() % 100, sent.size() - at);
        pieces.push_back(std::string_view(sent).substr(at, size));
        at += size;
      }
      const Moved wrote = pieces.empty() ? Moved{} : from->write(pieces);
      ASSERT_NE(wrote.end, Moved::End::kBroken) << from->why();
      written += wrote.bytes;
      if (wrote.end == Moved::End::kNotNow) EXPECT_GT(from->committed_bytes(), 0U);
      const Moved read = to->read(std::span(buffer).first(1 + random() % buffer.size()));
      ASSERT_NE(read.end, Moved::End::kBroken) << to->why();
      got.append(buffer.data(), read.bytes);
    }
    ASSERT_EQ(got, sent);
  }
  client_->finish();
  char byte = 0;
  EXPECT_EQ(server_->read({&byte, 1}).end, Moved::End::kFinished);
}

TEST_F(TlsSessions, NameTheCauseWhenACertificateIsNotGood) {
  struct Case {
    std::shared_ptr<const TlsContext> client;
    std::shared_ptr<const TlsContext> server;
    std::string host;
    const char* client_says;
    const char* server_says;
  };
  const std::vector<Case> cases = {
      {client(), server("elsewhere"), "localhost", "is for elsewhere.example, not for localhost", ""},
      {client(), server("node"), "10.1.2.3", "is for localhost, 127.0.0.1, not for 10.1.2.3", ""},
      {client(), server("old"), "localhost", "'old' has expired", "expired"},
      {client("", "stranger"), server("node"), "localhost", "CA that is not trusted", "does not know the CA"},
      {client("", ""), server("node"), "localhost", "CA that is not trusted", "does not know the CA"},
      {client(), server("node", OtherSide::kMustShow), "localhost", "asks for a certificate", "shows no certificate"},
      {client("mallory"), server("node", OtherSide::kMayShow), "localhost", "does not know the CA",
       "'mallory' is signed by a CA that is not trusted"},
  };
  for (const Case& one : cases) {
    connect(*one.client, *one.server, one.host);
    const Agreed agreed = agree();
    EXPECT_THAT(agreed.client, HasSubstr(one.client_says));
    EXPECT_THAT(agreed.server, HasSubstr(one.server_says));
    EXPECT_TRUE(client_->untrusted()) << agreed.client;
    TearDown();
  }
  connect(*client(), *server("node"), "localhost");  // closed again by TearDown()
}

TEST_F(TlsSessions, AreTakenFromFilesAsPeopleSaveThem) {
  const auto text_of = [](const std::string& path) {
    std::ifstream file(path);
    return std::string(std::istreambuf_iterator<char>(file), {});
  };
  const std::string certificate = text_of(certificates_.certificate("node"));
  const std::string both = certificate + text_of(certificates_.key("node"));
  std::string windows;
  std::string wide = "\xff\xfe";
  for (const char c : both) {
    windows += c == '\n' ? "\r\n" : std::string(1, c);
    wide += {c, '\0'};
  }
  const std::string path = folder_.path() / "saved.pem";
  for (const std::string& saved : {both, "\xef\xbb\xbf" + windows, wide, "\n\n" + both + "\n\n"}) {
    std::ofstream(path, std::ios::trunc) << saved;
    const auto context = TlsContext::for_server({.certificate = path}, OtherSide::kUnknown);
    EXPECT_TRUE(context) << context.error().detail;
  }
  const std::pair<std::string, const char*> wrong[] = {
      {certificate, "has no private key"},
      {text_of(certificates_.key("node")), "has no certificate"},
      {"not a certificate", "no PEM file"},
      {certificate.substr(0, certificate.size() / 2) + "-----END CERTIFICATE-----\n", "damaged"},
      {certificate + text_of(certificates_.key("old")), "key"}};
  for (const auto& [saved, cause] : wrong) {
    std::ofstream(path, std::ios::trunc) << saved;
    const auto context = TlsContext::for_server({.certificate = path}, OtherSide::kUnknown);
    ASSERT_FALSE(context) << cause;
    EXPECT_THAT(context.error().detail, testing::AllOf(HasSubstr(path), HasSubstr(cause)));
  }
}

/// A server whose client makes its records by hand.
class TlsRecordsByHand : public TlsSessions {
 protected:
  void SetUp() override {
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets_), 0);
    server_ = std::make_unique<TlsSession>(*server("node"), sockets_[1]);
    ASSERT_TRUE(records_.shake_hands(sockets_[0], [this] { server_->shake_hands(); }));
  }
  void send(std::string_view bytes) const { ASSERT_EQ(::write(sockets_[0], bytes.data(), bytes.size()), bytes.size()); }
  std::string read() {
    std::string buffer(100, '\0');
    buffer.resize(server_->read(buffer).bytes);
    return buffer;
  }
  Moved::End answer() {
    const std::string_view reply = "OK";
    return server_->write({&reply, 1}).end;
  }

  using Records = test::TlsRecords;
  Records records_;
};

TEST_F(TlsRecordsByHand, HalfAKeyUpdateCostsItsConnectionAlone) {
  send(records_.seal(Records::kData, "request"));
  send(records_.seal(Records::kHandshake, Records::kKeyUpdate.substr(0, 4)));
  EXPECT_EQ(read(), "request");
  EXPECT_EQ(answer(), Moved::End::kBroken);
  EXPECT_THAT(server_->why(), HasSubstr("in the middle of a TLS handshake message"));
}

TEST_F(TlsRecordsByHand, AKeyUpdateMayComeInTwoRecords) {
  send(records_.seal(Records::kHandshake, Records::kKeyUpdate.substr(0, 4)));
  EXPECT_EQ(read(), "");
  send(records_.seal(Records::kHandshake, Records::kKeyUpdate.substr(4)));
  records_.update_keys();
  send(records_.seal(Records::kData, "request"));
  EXPECT_EQ(read(), "request");
  EXPECT_EQ(answer(), Moved::End::kMore);
}

TEST_F(TlsRecordsByHand, HalfARecordIsNoInput) {
  const std::string record = records_.seal(Records::kData, "request");
  for (const char byte : record.substr(0, record.size() - 1)) {
    send({&byte, 1});
    EXPECT_EQ(read(), "");
    EXPECT_FALSE(server_->has_buffered_input()) << "its loop would spin";
  }
  send(record.substr(record.size() - 1));
  EXPECT_EQ(read(), "request");
}

TEST_F(TlsRecordsByHand, AStreamOfKeyUpdatesIsReadInSteps) {
  std::string stream;
  while (stream.size() < 100'000) {
    stream += records_.seal(Records::kHandshake, Records::kKeyUpdate);
    records_.update_keys();
  }
  send(stream + records_.seal(Records::kData, "request"));
  for (int step = 0; step < 2; ++step) EXPECT_EQ(read(), "");
  EXPECT_EQ(read(), "request");
}

TEST(TlsStart, IsToldFromOtherProtocols) {
  using Start = TlsSession::Start;
  const std::string hello("\x16\x03\x01\x02\x00\x01\x00", 7);
  EXPECT_EQ(TlsSession::judge_start(hello), Start::kTls);
  for (std::size_t size = 0; size < TlsSession::kStartBytes; ++size) {
    EXPECT_EQ(TlsSession::judge_start(hello.substr(0, size)), Start::kTooShort);
  }
  // Frames of 22 and of 790 bytes, a request of a Kafka client, and HTTP.
  for (const std::string& other : {std::string("\x16\0\0\0GET x", 9), std::string("\x16\x03\0\0GET x", 9),
                                   std::string("\0\0\0\x16\0\x12\0\x03", 8), std::string("GET / HTTP/1.1")}) {
    EXPECT_EQ(TlsSession::judge_start(other), Start::kPlain);
  }
}

}  // namespace
}  // namespace walrus::security
