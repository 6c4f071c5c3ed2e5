// The TLS of a port, or of the way to other nodes' ports: shared by all loops, and replaced when its files are read
// again. Connections that there are keep what they began with. Any thread.
#pragma once

#include <memory>
#include <mutex>
#include <utility>

#include "security/tls_context.h"

namespace walrus::net {

class TlsPort {
 public:
  /// `takes_plain`: connections without TLS are good, too.
  TlsPort(std::shared_ptr<const security::TlsContext> context, bool takes_plain)
      : takes_plain_(takes_plain), context_(std::move(context)) {}

  std::shared_ptr<const security::TlsContext> context() const {
    const std::lock_guard lock(mutex_);
    return context_;
  }
  void replace(std::shared_ptr<const security::TlsContext> context) {
    const std::lock_guard lock(mutex_);
    context_ = std::move(context);
  }
  bool takes_plain() const { return takes_plain_; }

 private:
  const bool takes_plain_;
  mutable std::mutex mutex_;
  std::shared_ptr<const security::TlsContext> context_;
};

}  // namespace walrus::net
