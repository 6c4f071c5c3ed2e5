#include "object_store/http_client.h"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/core.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <netdb.h>
#include <optional>
#include <poll.h>
#include <system_error>
#include <unistd.h>

#include "base/text_encoding.h"
#include "security/tls_session.h"

namespace walrus::object_store {
namespace {

using HttpClock = std::chrono::steady_clock;
using security::Moved;

constexpr auto kConnectTimeout = std::chrono::seconds(5);
constexpr auto kSilenceTimeout = std::chrono::seconds(20);
constexpr auto kTimePerByte = std::chrono::microseconds(61);
constexpr auto kMaxIdleTime = std::chrono::seconds(4);  // servers close idle connections
constexpr int kInterruptPollMs = 100;
constexpr std::size_t kTransferBytes = 64 << 10;

bool is_unreserved(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-._~").contains(c);
}

std::unexpected<Error> socket_failure(int number) {
  return fail(ErrorCode::kUnavailable, std::generic_category().message(number));
}

Moved moved_by(ssize_t result) {
  if (result > 0) return {.bytes = static_cast<std::size_t>(result)};
  if (result == 0) return {.end = Moved::End::kFinished};
  return {.end = errno == EAGAIN || errno == EINTR ? Moved::End::kNotNow : Moved::End::kBroken};
}

}  // namespace

Result<Url> Url::parse(std::string_view text) {
  const auto wrong =
      fail(ErrorCode::kInvalidArgument, "it is https://HOST[:PORT] or http://HOST[:PORT], without user or query");
  Url url{.tls = lower_case(text).starts_with("https://")};
  if (!url.tls && !lower_case(text).starts_with("http://")) return wrong;
  text.remove_prefix(text.find("//") + 2);
  if (!std::ranges::all_of(text, [](char c) { return is_unreserved(c) || std::string_view("/:[]").contains(c); })) {
    return wrong;
  }
  while (text.ends_with('/')) text.remove_suffix(1);
  url.authority = lower_case(text.substr(0, text.find('/')));
  url.path = text.substr(url.authority.size());
  const std::size_t colon = url.authority.ends_with(']') ? std::string::npos : url.authority.rfind(':');
  const std::string usual_port = url.tls ? "443" : "80";
  url.host = url.authority.substr(0, colon);
  url.port = colon != std::string::npos ? url.authority.substr(colon + 1) : usual_port;
  if (url.port == usual_port) url.authority = url.host;
  if (url.host.starts_with('[') && url.host.ends_with(']')) url.host = url.host.substr(1, url.host.size() - 2);
  std::uint16_t port = 0;
  std::from_chars(url.port.data(), url.port.data() + url.port.size(), port);
  if (url.host.empty() || port == 0 || std::to_string(port) != url.port) return wrong;
  return url;
}

std::string url_encoded(std::string_view text, bool keep_slashes) {
  std::string encoded;
  for (const char c : text) {
    const bool stays = is_unreserved(c) || (keep_slashes && c == '/');
    encoded += stays ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return encoded;
}

std::string query_text(const Fields& query) {
  std::string text;
  for (const auto& [name, value] : query) {
    text += (text.empty() ? "" : "&") + url_encoded(name) + "=" + url_encoded(value);
  }
  return text;
}

class HttpClient::Connection {
 public:
  explicit Connection(const HttpClient& client) : client_(client) {}
  Connection(const Connection&) = delete;
  ~Connection() {
    if (socket_ >= 0) ::close(socket_);
  }

  bool reusable() const {
    pollfd closed{.fd = socket_, .events = POLLIN};
    return HttpClock::now() < reusable_until_ && ::poll(&closed, 1, 0) == 0;
  }

  Result<HttpResponse> exchange(std::string_view head, const HttpRequest& request) {
    if (socket_ < 0) WALRUS_TRY(connect());
    reusable_until_ = {};
    deadline_ = HttpClock::now() + kSilenceTimeout;
    WALRUS_TRY(write(head));
    // A server that refuses the request may respond and close before it has read the body.
    const Status sent = write(request.body);
    auto response = receive(request.max_response_bytes);
    if (!sent) reusable_until_ = {};
    return sent || (response && response->status >= 300) ? std::move(response) : fail(sent.error());
  }

 private:
  Status connect() {
    const addrinfo wanted{.ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    if (const int error = ::getaddrinfo(client_.url_.host.c_str(), client_.url_.port.c_str(), &wanted, &found);
        error != 0) {
      return fail(ErrorCode::kUnavailable, ::gai_strerror(error));
    }
    Status connected = connect_to(*found);
    for (const addrinfo* at = found->ai_next; at != nullptr && !connected; at = at->ai_next) {
      connected = connect_to(*at);
    }
    ::freeaddrinfo(found);
    if (!connected || !client_.tls_) return connected;
    tls_.emplace(*client_.tls_, socket_, client_.url_.host);
    for (;;) {
      const Moved step = tls_->shake_hands();
      if (step.end == Moved::End::kMore) return {};
      WALRUS_TRY(continue_after(step, POLLIN));
    }
  }

  Status connect_to(const addrinfo& address) {
    if (socket_ >= 0) ::close(socket_);
    socket_ = ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (socket_ < 0) return socket_failure(errno);
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (::connect(socket_, address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS) {
      return socket_failure(errno);
    }
    deadline_ = HttpClock::now() + kConnectTimeout;
    WALRUS_TRY(await(POLLOUT));
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(socket_, SOL_SOCKET, SO_ERROR, &error, &size);
    return error == 0 ? Status() : socket_failure(error);
  }

  Status await(short events) const {
    pollfd ready{.fd = socket_, .events = events};
    while (!client_.interrupted_ && HttpClock::now() < deadline_) {
      if (::poll(&ready, 1, kInterruptPollMs) > 0) return {};
    }
    return socket_failure(ETIMEDOUT);
  }

  Status continue_after(const Moved& moved, short events) {
    deadline_ =
        std::min(deadline_ + static_cast<std::int64_t>(moved.bytes) * kTimePerByte, HttpClock::now() + kSilenceTimeout);
    if (moved.end == Moved::End::kMore) return {};
    if (moved.end == Moved::End::kNotNow) {
      return events == POLLIN && tls_ && tls_->holds_input() ? Status() : await(events);
    }
    return fail(ErrorCode::kUnavailable, tls_ && !tls_->why().empty() ? tls_->why() : "the connection broke");
  }

  Status write(std::string_view bytes) {
    while (!bytes.empty()) {
      const Moved moved =
          tls_ ? tls_->write({&bytes, 1}) : moved_by(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL));
      bytes.remove_prefix(moved.bytes);
      WALRUS_TRY(continue_after(moved, POLLOUT));
    }
    return {};
  }

  Result<HttpResponse> receive(std::size_t max_bytes) {
    namespace http = boost::beast::http;
    http::response_parser<http::string_body> parser;
    parser.body_limit(max_bytes);
    parser.header_limit(kTransferBytes);
    std::string input(kTransferBytes, '\0');
    for (std::size_t filled = 0; filled < input.size();) {
      const std::span<char> space = std::span(input).subspan(filled);
      const Moved moved = tls_ ? tls_->read(space) : moved_by(::recv(socket_, space.data(), space.size(), 0));
      std::string_view rest(input.data(), filled + moved.bytes);
      boost::system::error_code error;
      while (!rest.empty() && !error && !parser.is_done()) {
        rest.remove_prefix(parser.put(boost::asio::buffer(rest), error));
      }
      if (moved.end == Moved::End::kFinished && !error && !parser.is_done() && parser.is_header_done()) {
        parser.put_eof(error);
      }
      if (error && error != http::error::need_more) {
        return fail(ErrorCode::kUnavailable, "bad response: " + error.message());
      }
      if (parser.is_done()) {
        if (parser.keep_alive() && rest.empty() && parser.get().result_int() >= 200) {
          reusable_until_ = HttpClock::now() + kMaxIdleTime;
        }
        return HttpResponse{.status = parser.get().result_int(), .body = std::move(parser.get().body())};
      }
      std::memmove(input.data(), rest.data(), rest.size());
      filled = rest.size();
      WALRUS_TRY(continue_after(moved, POLLIN));
    }
    return fail(ErrorCode::kUnavailable, "bad response: a header is too long");
  }

  const HttpClient& client_;
  int socket_ = -1;
  std::optional<security::TlsSession> tls_;
  HttpClock::time_point deadline_;
  HttpClock::time_point reusable_until_;
};

HttpClient::HttpClient(Url url) : url_(std::move(url)) {}
HttpClient::~HttpClient() = default;

Result<std::unique_ptr<HttpClient>> HttpClient::open(Url url, const std::string& ca_file) {
  std::unique_ptr<HttpClient> client(new HttpClient(std::move(url)));
  if (client->url_.tls) {
    WALRUS_ASSIGN(client->tls_, security::TlsContext::for_client({.ca = ca_file}));
  }
  return client;
}

std::unique_ptr<HttpClient::Connection> HttpClient::take_idle() {
  const std::lock_guard lock(mutex_);
  while (!idle_.empty()) {
    std::unique_ptr<Connection> connection = std::move(idle_.back());
    idle_.pop_back();
    if (connection->reusable()) return connection;
  }
  return std::make_unique<Connection>(*this);
}

Result<HttpResponse> HttpClient::send(HttpRequest request) {
  request.headers["host"] = url_.authority;
  if (request.method == "PUT" || request.method == "POST") {
    request.headers["content-length"] = std::to_string(request.body.size());
  }
  std::string head = fmt::format("{} {}{}{} HTTP/1.1\r\n", request.method, request.path.empty() ? "/" : request.path,
                                 request.query.empty() ? "" : "?", query_text(request.query));
  for (const auto& [name, value] : request.headers) {
    if (value.find_first_of("\r\n") != std::string::npos) {
      return fail(ErrorCode::kInvalidArgument, name + " has a line break");
    }
    head += fmt::format("{}: {}\r\n", name, value);
  }
  std::unique_ptr<Connection> connection = take_idle();
  auto response = connection->exchange(head + "\r\n", request);
  if (!response) return fail(ErrorCode::kUnavailable, url_.authority + ": " + response.error().detail);
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(connection));
  return response;
}

}  // namespace walrus::object_store
