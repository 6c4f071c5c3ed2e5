#include "server/mirror_network.h"

#include <boost/asio/connect.hpp>
#include <fmt/core.h>

#include <algorithm>

#include "admin/mirrors.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/text_file.h"
#include "io/flow.h"
#include "net/peer/name_lookup.h"
#include "net/socket.h"
#include "security/digest.h"

namespace walrus::server {
namespace {

constexpr std::size_t kFrameLengthBytes = 4;
constexpr std::size_t kReceiveStepBytes = 4 * limits::kMiB;

class TcpLink final : public mirror::Link {
 public:
  TcpLink(io::AsioLoop& loop, std::pair<std::string, std::uint16_t> address,
          std::shared_ptr<const security::TlsContext> tls, std::size_t& received_bytes)
      : loop_(loop), address_(std::move(address)), tls_(std::move(tls)), received_bytes_(received_bytes) {}
  ~TcpLink() override {
    received_bytes_ -= own_bytes_;
    net::Socket::Error ignored;
    connecting_->close(ignored);
    if (socket_) socket_->close();
  }

  void exchange(std::string request, Done done) override {
    running_.start(respond(std::move(request), std::move(done)));
  }

 private:
  io::Flow<> respond(std::string request, Done done) {
    auto response = co_await send_and_receive(std::move(request));
    received_bytes_ -= std::exchange(own_bytes_, 0);
    loop_.post([done = std::move(done), response = std::move(response)]() mutable { done(std::move(response)); });
  }

  io::Flow<Result<std::string>> send_and_receive(std::string request) {
    if (!socket_) WALRUS_CO_TRY(co_await connect());
    const auto size = static_cast<std::uint32_t>(request.size());
    store_big(request.insert(0, kFrameLengthBytes, '\0').data(), size);
    for (std::string_view rest = request; !rest.empty();) {
      net::Socket::Error error;
      rest.remove_prefix(socket_->write({&rest, 1}, error));
      if (error && !net::Socket::would_block(error)) co_return broken(error);
      if (error) {
        co_await io::completion<void>([&](auto done) { socket_->await_writable([done, alive = socket_] { done(); }); });
      }
    }
    WALRUS_CO_ASSIGN(const std::string length, co_await receive(kFrameLengthBytes));
    if (length.starts_with("\x15\x03")) {
      co_return fail(ErrorCode::kRefused, "it speaks TLS, which the mirror's credentials do not ask for");
    }
    if (load_big<std::uint32_t>(length.data()) > limits::kMaxSourceResponseBytes) {
      co_return fail(ErrorCode::kRefused, "its response is too long, or this is no port for Kafka clients");
    }
    co_return co_await receive(load_big<std::uint32_t>(length.data()));
  }

  io::Flow<Status> connect() {
    WALRUS_CO_ASSIGN(const auto endpoints, co_await io::completion<Result<net::NameLookup::Endpoints>>([&](auto done) {
                       lookup_.start(address_.first, address_.second, done);
                     }));
    const auto error = co_await io::completion<net::Socket::Error>([&](auto done) {
      boost::asio::async_connect(*connecting_, endpoints,
                                 [done, alive = connecting_](net::Socket::Error why, const auto&) { done(why); });
    });
    if (error) co_return fail(ErrorCode::kUnavailable, error.message());
    socket_ = std::make_shared<net::Socket>(std::move(*connecting_));
    socket_->start();
    if (!tls_) co_return Status();
    socket_->secure(*tls_, address_.first);
    const Status secured = co_await io::completion<Status>(
        [&](auto done) { socket_->shake_hands([done, alive = socket_](const Status& status) { done(status); }); });
    co_return secured ? secured : fail(ErrorCode::kUnavailable, "TLS: " + secured.error().detail);
  }

  io::Flow<Result<std::string>> receive(std::size_t size) {
    std::string bytes;
    for (std::size_t filled = 0; filled < size;) {
      if (filled == bytes.size()) {
        const std::size_t more = std::min(size - filled, kReceiveStepBytes);
        own_bytes_ += more;
        received_bytes_ += more;
        if (received_bytes_ > 2 * limits::kMaxSourceResponseBytes && size > 64 * limits::kKiB) {
          co_return fail(ErrorCode::kOverloaded, "too many large responses come at once");
        }
        bytes.resize_and_overwrite(filled + more, [&](char*, std::size_t) { return filled + more; });
      }
      net::Socket::Error error;
      filled += socket_->read(std::span(bytes).subspan(filled), error);
      if (error && !net::Socket::would_block(error)) co_return broken(error);
      if (error) {
        co_await io::completion<void>([&](auto done) { socket_->await_readable([done, alive = socket_] { done(); }); });
      }
    }
    ++reads_;
    co_return bytes;
  }

  /// Brokers close a connection without a word if its first or second request comes without TLS or a login.
  std::unexpected<Error> broken(const net::Socket::Error& error) const {
    return fail(ErrorCode::kUnavailable, socket_->why(error) + (reads_ <= 2 ? "; it may need TLS or a login" : ""));
  }

  io::AsioLoop& loop_;
  const std::pair<std::string, std::uint16_t> address_;
  const std::shared_ptr<const security::TlsContext> tls_;
  std::size_t& received_bytes_;
  std::size_t own_bytes_ = 0;
  std::uint64_t reads_ = 0;  // two for each response
  net::NameLookup lookup_{loop_};
  std::shared_ptr<boost::asio::ip::tcp::socket> connecting_ =
      std::make_shared<boost::asio::ip::tcp::socket>(loop_.context());
  std::shared_ptr<net::Socket> socket_;
  io::RunningFlow running_;
};

}  // namespace

Result<mirror::Credentials> MirrorNetwork::credentials(const std::string& name) {
  if (name.empty()) return mirror::Credentials();
  const auto refuse = [&](const std::string& why) {
    return fail(ErrorCode::kRefused, fmt::format("credentials {} on node {}: {}", name, self_, why));
  };
  if (directory_.empty()) return refuse("it has no --mirror-credentials-dir");
  if (!admin::is_plain_name(name)) return refuse("this is not the name of a file");
  const auto text = read_text_file(directory_ + "/" + name, 64 * limits::kKiB);
  auto parsed = text ? mirror::parse_credentials(*text) : fail(text.error());
  if (!parsed) return refuse(parsed.error().detail);
  for (std::string* path : {&parsed->ca, &parsed->certificate, &parsed->key, &parsed->token_file, &parsed->token_ca}) {
    if (!path->empty() && !path->starts_with('/')) path->insert(0, directory_ + "/");
  }
  return parsed;
}

Result<std::shared_ptr<const security::TlsContext>> MirrorNetwork::tls_for(const mirror::Credentials& credentials) {
  if (!credentials.tls) return nullptr;
  std::string hashes;
  for (const std::string& path : {credentials.ca, credentials.certificate, credentials.key}) {
    WALRUS_ASSIGN(const std::string text, path.empty() ? Result<std::string>() : read_text_file(path));
    hashes += security::sha256(path + text);
  }
  if (const auto known = tls_.find(hashes); known != tls_.end()) return known->second;
  WALRUS_ASSIGN(const auto context,
                security::TlsContext::for_client({credentials.certificate, credentials.key, credentials.ca}));
  if (tls_.size() > limits::kMaxMirrors) tls_.clear();
  return tls_[hashes] = context;
}

Result<std::unique_ptr<mirror::Link>> MirrorNetwork::open(const std::string& address,
                                                          const mirror::Credentials& credentials) {
  WALRUS_ASSIGN(auto parts, net::split_address(address));
  WALRUS_ASSIGN(auto tls, tls_for(credentials));
  return std::make_unique<TcpLink>(loop_, std::move(parts), std::move(tls), received_bytes_);
}

}  // namespace walrus::server
