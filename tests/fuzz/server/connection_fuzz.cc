// One whole connection to any port of a real node, which runs in this process: TLS records, frames, logins, requests,
// and what they set off. Nothing brings the node down, and it answers the next client.
//
// Input: one byte (bits 0 and 1: text, Kafka, admin or internal port; bit 2: TLS; bit 3: with a certificate), then
// steps of [u8 Step][u16 length][bytes]. The node keeps what inputs do to it, and is replaced after some hundred.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <poll.h>
#include <string>
#include <string_view>
#include <thread>
#include <unistd.h>
#include <utility>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/log.h"
#include "peer.pb.h"
#include "protocol/peer_frame.h"
#include "server/server.h"
#include "tests/fakes/tls_records.h"
#include "tests/harness/certificates.h"
#include "tests/harness/connection.h"
#include "tests/harness/temp_dir.h"

namespace {

using namespace walrus;
using test::TlsRecords;

constexpr std::size_t kInputsPerNode = 500;
constexpr std::size_t kMaxSteps = 32;
constexpr int kSilenceMs = 10;

enum Port : std::uint8_t { kText, kKafka, kAdmin, kInternal };
enum class Step : std::uint8_t {
  kFrame,      // the bytes as one frame of the port's protocol
  kBytes,      // as they are, inside TLS if that is on
  kRaw,        // as they are, bypassing TLS
  kHandshake,  // as a handshake record of TLS
  kAlert,
  kKeyUpdate,  // a valid KeyUpdate
  kListen,     // until the node has answered, or is silent
  kCount,
};

class RunningNode {
 public:
  RunningNode(const test::Certificates& certificates, const std::array<std::uint16_t, 4>& ports) {
    server::Config config;
    config.data_dir = folder_.path();
    config.shards = 2;
    config.max_segment_entries = 8;
    config.client_port = ports[kText];
    config.kafka_port = ports[kKafka];
    config.admin_port = ports[kAdmin];
    config.raft_port = ports[kInternal];
    config.tls_certificate = certificates.certificate("node");
    config.tls_key = certificates.key("node");
    config.tls_ca = certificates.certificate("ca");
    config.tls_client_ca = certificates.certificate("clients");
    config.tls_clients = server::TlsClients::kOptional;
    config.tls_nodes_optional = true;
    thread_ = std::thread([config] {
      const auto node = server::Server::open(config);
      WALRUS_ASSERT(node, node.error().reason);
      (*node)->run([&config]() -> Result<server::Config> { return config; });
    });
    WALRUS_ASSERT(test::eventually([&] {
      return test::accepts_connections(ports[kKafka]) &&
             test::Connection(ports[kText]).request("REGISTER logs") == "OK";
    }));
  }
  ~RunningNode() {
    ::kill(::getpid(), SIGTERM);
    thread_.join();
  }
  RunningNode(const RunningNode&) = delete;
  RunningNode& operator=(const RunningNode&) = delete;

 private:
  test::TempDir folder_{test::TempDir::in_memory()};
  std::thread thread_;
};

/// The node connects to each node that it lets join, so a JOIN gets an unused address, never somebody else's socket.
std::string with_harmless_address(std::uint8_t type, std::string_view header) {
  static const std::string unused = "127.0.0.1:" + std::to_string(test::free_port());
  peer::Join join;
  if (type != peer::JOIN || !join.ParseFromArray(header.data(), static_cast<int>(header.size()))) {
    return std::string(header);
  }
  join.set_peer_address(unused);
  return join.SerializeAsString();
}

/// On the internal port the first three bytes are the type, the kind, and the length of the header.
std::string framed(Port port, std::string_view bytes) {
  if (port == kText) return test::frame(bytes);
  if (port == kKafka) {
    std::string length(sizeof(std::uint32_t), '\0');
    store_big(length.data(), static_cast<std::uint32_t>(bytes.size()));
    return length.append(bytes);
  }
  if (port == kAdmin || bytes.size() < 3) return std::string(bytes);
  const std::string_view header = bytes.substr(3, static_cast<std::uint8_t>(bytes[2]));
  const auto type = static_cast<std::uint8_t>(bytes[0]);
  const std::string sent_header = with_harmless_address(type, header);
  const protocol::PeerFrame frame{.type = type,
                                  .kind = static_cast<protocol::PeerFrameKind>(bytes[1]),
                                  .call_id = static_cast<std::uint8_t>(bytes[1]),
                                  .header = sent_header,
                                  .body = bytes.substr(3 + header.size())};
  return protocol::encode_peer_frame(frame).value().append(frame.body);
}

class FuzzedConnection {
 public:
  FuzzedConnection(Port kind, std::uint16_t port, TlsRecords* tls) : kind_(kind), tls_(tls) {
    const sockaddr_in address{
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    WALRUS_ASSERT(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    if (tls_ != nullptr && !tls_->shake_hands(socket_)) tls_ = nullptr;
  }
  ~FuzzedConnection() {
    ::shutdown(socket_, SHUT_WR);
    for (int reads = 0; reads < 100 && listen();) ++reads;
    const linger at_once{.l_onoff = 1, .l_linger = 0};  // or the ports of this machine run out
    ::setsockopt(socket_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    ::close(socket_);
  }
  FuzzedConnection(const FuzzedConnection&) = delete;
  FuzzedConnection& operator=(const FuzzedConnection&) = delete;

  void take(Step step, std::string_view bytes) {
    switch (step) {
      case Step::kFrame:
        return send_record(TlsRecords::kData, framed(kind_, bytes));
      case Step::kBytes:
        return send_record(TlsRecords::kData, bytes);
      case Step::kRaw:
        return send(bytes);
      case Step::kHandshake:
        return send_record(TlsRecords::kHandshake, bytes);
      case Step::kAlert:
        return send_record(TlsRecords::kAlert, bytes);
      case Step::kKeyUpdate:
        send_record(TlsRecords::kHandshake, TlsRecords::kKeyUpdate);
        if (tls_ != nullptr) tls_->update_keys();
        return;
      case Step::kListen:
      case Step::kCount:
        listen();
    }
  }

 private:
  void send_record(std::uint8_t type, std::string_view bytes) {
    tls_ != nullptr ? send(tls_->seal(type, bytes)) : send(bytes);
  }
  void send(std::string_view bytes) const { ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT); }
  /// False if the connection has ended, or the node is silent.
  bool listen() const {
    pollfd readable{.fd = socket_, .events = POLLIN, .revents = 0};
    std::array<char, 65536> ignored;
    return ::poll(&readable, 1, kSilenceMs) > 0 && ::recv(socket_, ignored.data(), ignored.size(), 0) > 0;
  }

  const Port kind_;
  TlsRecords* tls_;
  const int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
};

class Target {
 public:
  Target() {
    std::signal(SIGPIPE, SIG_IGN);
    struct sigaction alarm = {};  // libFuzzer's timer must not interrupt a connect()
    ::sigaction(SIGALRM, nullptr, &alarm);
    alarm.sa_flags |= SA_RESTART;
    ::sigaction(SIGALRM, &alarm, nullptr);
    WALRUS_ASSERT(log::configure(log::Level::kError, ""));
    certificates_.make_ca("ca");
    certificates_.make({.name = "node"});
    certificates_.make_ca("clients");
    certificates_.make({.name = "client", .ca = "clients"});
    as_node_.emplace(certificates_.certificate("node"), certificates_.key("node"));
    as_client_.emplace(certificates_.certificate("client"), certificates_.key("client"));
    node_.emplace(certificates_, ports_);
  }

  void run(std::string_view input) {
    if (++inputs_ % kInputsPerNode == 0) node_.emplace(certificates_, ports_);
    converse(static_cast<std::uint8_t>(input.front()), input.substr(1));
    WALRUS_ASSERT(test::Connection(ports_[kText]).request("HELLO").starts_with("OK"));
  }

 private:
  void converse(std::uint8_t how, std::string_view steps) {
    const auto port = static_cast<Port>(how & 3);
    TlsRecords& known = port == kInternal ? *as_node_ : *as_client_;
    TlsRecords* const tls = (how & 4) == 0 ? nullptr : (how & 8) == 0 ? &unknown_ : &known;
    FuzzedConnection connection(port, ports_[port], tls);
    for (std::size_t i = 0; i < kMaxSteps && steps.size() >= 3; ++i) {
      const std::string_view bytes = steps.substr(3, load_little<std::uint16_t>(steps.data() + 1));
      connection.take(static_cast<Step>(static_cast<std::uint8_t>(steps[0]) % std::to_underlying(Step::kCount)), bytes);
      steps.remove_prefix(3 + bytes.size());
    }
  }

  test::TempDir folder_;
  const test::Certificates certificates_{folder_.path()};
  const std::array<std::uint16_t, 4> ports_{test::free_port(), test::free_port(), test::free_port(), test::free_port()};
  TlsRecords unknown_;
  std::optional<TlsRecords> as_node_;
  std::optional<TlsRecords> as_client_;
  std::optional<RunningNode> node_;
  std::size_t inputs_ = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  // Not static: at exit the node must stop before the static objects that it uses are destroyed.
  thread_local Target target;
  if (size > 0) target.run({reinterpret_cast<const char*>(data), size});
  return 0;
}
