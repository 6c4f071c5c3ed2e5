// The connections of one shard's mirrors: TCP, perhaps with TLS, and the files of --mirror-credentials-dir.
//
// Memory grows with the bytes that a source has sent, not with those that it announces. Loop thread only.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/ids.h"
#include "io/asio_loop.h"
#include "mirror/network.h"
#include "security/tls_context.h"
#include "server/mirror_tokens.h"

namespace walrus::server {

class MirrorNetwork final : public mirror::Network {
 public:
  /// `loop` outlives this object, which outlives its links.
  MirrorNetwork(io::AsioLoop& loop, NodeId self, std::string directory)
      : loop_(loop), self_(self), directory_(std::move(directory)) {}

  Result<mirror::Credentials> credentials(const std::string& name) override;
  Result<std::unique_ptr<mirror::Link>> open(const std::string& address,
                                             const mirror::Credentials& credentials) override;
  void token(const mirror::Credentials& credentials, MirrorTokens::Done done) override {
    tokens_.get(credentials, std::move(done));
  }
  void forget_token(const mirror::Credentials& credentials) override { tokens_.forget(credentials); }

 private:
  Result<std::shared_ptr<const security::TlsContext>> tls_for(const mirror::Credentials& credentials);

  io::AsioLoop& loop_;
  const NodeId self_;
  const std::string directory_;
  std::map<std::string, std::shared_ptr<const security::TlsContext>>
      tls_;                         // by a hash of the files; making a context is slow
  std::size_t received_bytes_ = 0;  // of incomplete responses
  MirrorTokens tokens_{loop_};
};

}  // namespace walrus::server
