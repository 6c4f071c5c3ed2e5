// One topic with groups, for FETCH, READ, COMMIT, SEEK and CURSORS, which a FakeServer does not implement. Any thread
// may call it.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "tests/unit/client/fake_server.h"

namespace walrus::testing {

class FakeLog {
 public:
  void add(std::vector<std::string> records);
  /// The position of a group. GET's cursor is the group "_shared".
  std::uint64_t place_of(const std::string& group) const;
  void move(const std::string& group, std::uint64_t offset);
  /// The server's action for a request with one of these verbs. Other requests are left to the server.
  FakeServer::Action answer(std::string_view request);

 private:
  std::string page(std::uint64_t from, std::uint64_t max) const;

  mutable std::mutex mutex_;
  std::vector<std::string> records_;
  std::map<std::string, std::uint64_t> groups_;
};

}  // namespace walrus::testing
