// Finds the addresses of one node's name. Each lookup has a thread of its own, so that a name server which does not
// answer for one name delays neither other links nor the end of the process. Nothing is cached: a name may get
// another address at any time.
//
// Loop thread only.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/loop.h"

namespace walrus::net {

class NameLookup {
 public:
  using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;
  using Done = std::function<void(const Result<Endpoints>&)>;
  using Resolve = std::function<Result<Endpoints>(const std::string& host, std::uint16_t port)>;

  static Result<Endpoints> ask_system(const std::string& host, std::uint16_t port);

  /// `loop` outlives the object. `resolve` blocks.
  explicit NameLookup(io::Loop& loop, Resolve resolve = ask_system) : loop_(loop), resolve_(std::move(resolve)) {}
  ~NameLookup() { abandon(); }
  NameLookup(const NameLookup&) = delete;
  NameLookup& operator=(const NameLookup&) = delete;

  /// `done` runs later, unless the object is gone or start() was called again. A lookup of the same name that is in
  /// flight serves this call, too.
  void start(const std::string& host, std::uint16_t port, Done done);

 private:
  struct Request;
  void abandon();

  io::Loop& loop_;
  const Resolve resolve_;
  std::shared_ptr<Request> request_;  // in flight
  Done done_;
};

}  // namespace walrus::net
