#include "walrus/client/endpoint.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <expected>
#include <fcntl.h>
#include <memory>
#include <netdb.h>
#include <poll.h>
#include <system_error>
#include <unistd.h>

namespace walrus::client {
namespace {

std::unexpected<Error> invalid(std::string text) {
  return std::unexpected(Error{.kind = ErrorKind::kInvalidRequest, .text = std::move(text)});
}

std::unexpected<Error> cannot_connect(std::string reason) {
  return std::unexpected(Error{.kind = ErrorKind::kCannotConnect, .text = std::move(reason)});
}

std::string connect_error_of(int error) { return std::generic_category().message(error); }

bool valid_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  return error == std::errc() && end == text.data() + text.size() && port != 0;
}

/// Removes the blanks around an address, and the pair of quotes that some files of environment variables leave.
std::string_view bare(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  const auto trim = [&] {
    text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
    text = text.substr(0, text.find_last_not_of(kBlanks) + 1);
  };
  trim();
  // In a list each address may have its own pair of quotes: then the first and the last quote are no pair.
  const bool quoted = text.size() >= 2 && (text.front() == '"' || text.front() == '\'') &&
                      text.find(text.front(), 1) == text.size() - 1;
  if (quoted) text = text.substr(1, text.size() - 2);
  trim();
  return text;
}

/// What is wrong with the host of an address; empty when nothing is.
std::string reason_against_host(std::string_view host) {
  if (host.find_first_of(" \t;") != std::string_view::npos) return "separate addresses by commas";
  if (host.contains('@')) return "an address names no user";
  if (host.find_first_of("/?#\"'") != std::string_view::npos) return "an address is HOST:PORT and nothing else";
  if (host.contains(':')) return "write an IPv6 address in brackets, [ADDRESS]:PORT";
  return {};
}

/// Removes the scheme of a URL and a slash at its end. The scheme may ask for TLS.
std::expected<std::string_view, std::string> without_scheme(std::string_view text, bool& tls) {
  if (text.ends_with('/') && !text.ends_with("//")) text.remove_suffix(1);
  const auto end = text.find("://");
  if (end == std::string_view::npos) return text;
  std::string scheme(text.substr(0, end));
  for (char& c : scheme) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  tls = scheme == "https" || scheme == "tls" || scheme == "ssl";
  if (!tls && scheme != "tcp" && scheme != "http" && scheme != "walrus") {
    return std::unexpected("this is no address of a Walrus node; write HOST:PORT");
  }
  return text.substr(end + 3);
}

Result<Endpoint> parse_endpoint(std::string_view typed) {
  const auto refuse = [&](const std::string& reason) { return invalid("'" + std::string(typed) + "': " + reason); };
  bool tls = false;
  const auto address = without_scheme(bare(typed), tls);
  if (!address) return refuse(address.error());
  const std::string_view text = *address;
  if (text.empty()) return refuse("an address is HOST:PORT");
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos || text.ends_with(']')) {
    const std::string reason = reason_against_host(text.starts_with('[') ? "" : text);
    return refuse(reason.empty() ? "the port is missing: " + std::string(text) + ":PORT, that of --client-port"
                                 : reason);
  }
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.empty()) return refuse("the host is missing: HOST" + std::string(text));
  if (host.front() == '[') {
    if (host.size() < 3 || host.back() != ']') return refuse("an IPv6 address is written [ADDRESS]:PORT");
    host = host.substr(1, host.size() - 2);
  } else if (const std::string reason = reason_against_host(host); !reason.empty()) {
    return refuse(reason);
  }
  if (port.find_first_of("/?#") != std::string_view::npos) return refuse("nothing stands behind the port of a node");
  if (!valid_port(port)) return refuse("a port is a number from 1 to 65535");
  return Endpoint{.host = std::string(host), .port = std::string(port), .tls = tls};
}

/// Returns 0, or the errno of the failed attempt. REQUIRES: `socket` is non-blocking.
int connect_socket(int socket, const sockaddr* address, socklen_t size, std::chrono::milliseconds timeout) {
  if (::connect(socket, address, size) == 0) return 0;
  if (errno != EINPROGRESS && errno != EINTR) return errno;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd waiting{socket, POLLOUT, 0};
    const int ready = ::poll(&waiting, 1, static_cast<int>(std::max<std::int64_t>(left.count(), 0)));
    if (ready < 0 && errno == EINTR) continue;
    if (ready < 0) return errno;
    if (ready == 0) return ETIMEDOUT;
    int error = 0;
    socklen_t length = sizeof error;
    if (::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &length) != 0) return errno;
    return error;
  }
}

}  // namespace

std::string Endpoint::text() const {
  return host.find(':') == std::string::npos ? host + ":" + port : "[" + host + "]:" + port;
}

Result<std::vector<Endpoint>> parse_endpoints(std::string_view list) {
  std::vector<Endpoint> endpoints;
  list = bare(list);
  for (;;) {
    const auto comma = list.find(',');
    auto endpoint = parse_endpoint(list.substr(0, comma));
    if (!endpoint) return std::unexpected(std::move(endpoint.error()));
    endpoints.push_back(std::move(*endpoint));
    if (comma == std::string_view::npos) return endpoints;
    list.remove_prefix(comma + 1);
  }
}

Result<int> connect_tcp(const Endpoint& endpoint, std::chrono::milliseconds timeout) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(endpoint.host.c_str(), endpoint.port.c_str(), &hints, &found); error != 0) {
    return cannot_connect(error == EAI_SYSTEM ? connect_error_of(errno) : ::gai_strerror(error));
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> candidates(found, &::freeaddrinfo);
  int error = EADDRNOTAVAIL;
  for (const addrinfo* candidate = candidates.get(); candidate != nullptr; candidate = candidate->ai_next) {
    const int descriptor =
        ::socket(candidate->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, candidate->ai_protocol);
    if (descriptor < 0) {
      error = errno;
      continue;
    }
    error = connect_socket(descriptor, candidate->ai_addr, candidate->ai_addrlen, timeout);
    if (error == 0) {
      const int on = 1;
      ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      return descriptor;
    }
    ::close(descriptor);
  }
  return cannot_connect(connect_error_of(error));
}

}  // namespace walrus::client
