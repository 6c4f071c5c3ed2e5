// The network of a simulated node's mirrors: it leads to the Kafka handlers of another simulated cluster. Responses
// come late, and some connections break.
#pragma once

#include <memory>
#include <string>

#include "io/loop.h"
#include "mirror/network.h"

namespace walrus::sim {

class SimCluster;

class SimSources final : public mirror::Network {
 public:
  /// `source` may be null; otherwise it must outlive this object.
  SimSources(io::Loop& loop, SimCluster* source) : loop_(loop), source_(source) {}

  Result<mirror::Credentials> credentials(const std::string&) override { return mirror::Credentials(); }
  Result<std::unique_ptr<mirror::Link>> open(const std::string& address, const mirror::Credentials&) override;
  void token(const mirror::Credentials&, std::move_only_function<void(Result<std::string>)> done) override {
    done(fail(ErrorCode::kUnsupported, "the simulator has no identity provider"));
  }
  void forget_token(const mirror::Credentials&) override {}

 private:
  io::Loop& loop_;
  SimCluster* source_;
};

}  // namespace walrus::sim
