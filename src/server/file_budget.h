// Divides the limit of open files, so that connections never take those that the logs and other nodes need.
#pragma once

#include <cstddef>
#include <cstdint>

namespace walrus::server {

struct FileBudget {
  std::size_t clients = 0;
  std::size_t http_clients = 0;
  std::size_t refused = 0;  ///< connections beyond each of these two, which are kept open to send them an error
};

/// Segment files get their part from storage::share_of_open_files().
FileBudget divide_files(std::size_t files, std::uint32_t shards);
/// The limit on client connections. Logs it if it is lower than `wanted`.
std::size_t max_clients(std::size_t wanted, std::size_t files, std::uint32_t shards);

}  // namespace walrus::server
