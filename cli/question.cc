#include "cli/question.h"

#include <fmt/core.h>

#include <iostream>
#include <unistd.h>

#include "cli/api.h"
#include "cli/console.h"

namespace walrus::cli {

bool is_interactive() { return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1; }

std::string cluster_title(client::Connection& connection) {
  const auto login = call_api(connection, "GET", "/v1/login");
  const std::string name =
      login && login->contains("cluster_name") ? printable(cell_of(*login, "cluster_name")) + " " : "";
  return fmt::format("the cluster {}at {}", name, connection.address());
}

bool agrees_to(client::Connection& connection, std::string_view action) {
  std::cerr << fmt::format("{} in {}? [y/N] ", action, cluster_title(connection));
  std::string typed;
  return std::getline(std::cin, typed) && (typed.starts_with('y') || typed.starts_with('Y'));
}

}  // namespace walrus::cli
