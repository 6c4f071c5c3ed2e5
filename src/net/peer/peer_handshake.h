// The called side of a connection between nodes, until it is accepted or refused: TLS, the caller's hello, and its
// proof of a secret (docs/internals/peer-protocol.md).
//
// Failure: kNotAllowed if the caller's TLS is refused. Node loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/asio_loop.h"
#include "io/transport.h"
#include "net/peer/peer_admission.h"
#include "net/socket.h"
#include "net/tls_port.h"
#include "peer.pb.h"

namespace walrus::net {

class PeerHandshake : public std::enable_shared_from_this<PeerHandshake> {
 public:
  struct Caller {
    peer::Hello hello;
    bool is_proven = false;  ///< by a secret or by its certificate
    std::string own_proof = {};
  };
  using Done = std::move_only_function<void(Result<Caller>)>;

  /// `tls` may be null.
  PeerHandshake(io::AsioLoop& loop, AcceptedSocket accepted, const TlsPort* tls,
                std::shared_ptr<const AdmissionRules> rules);

  void start(io::Duration timeout, Done done);
  /// For a message of the handshake. It is small, so the socket accepts it at once, or is broken.
  bool send(const io::Message& message);
  std::string remote() const { return socket_.other_address(); }
  AcceptedSocket release() { return socket_.release(); }
  void close();

 private:
  void await();
  void receive();
  /// True once the handshake has all that it needs.
  Result<bool> take_frames();
  Result<bool> on_message(const io::Message& message);
  void finish(Result<Caller> caller);

  io::AsioLoop& loop_;
  Socket socket_;
  const TlsPort* tls_;  // null once it is known whether the caller uses TLS
  const std::shared_ptr<const AdmissionRules> rules_;
  std::vector<char> input_;
  std::size_t filled_ = 0;
  Caller caller_;
  ProofTranscript transcript_;
  io::Timer timer_;
  Done done_;
};

}  // namespace walrus::net
