#include "mirror/source_connection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "base/text_encoding.h"
#include "kafka_protocol/security.h"
#include "security/scram.h"

namespace walrus::mirror {
namespace {

constexpr std::string_view kClientId = "walrus-mirror";
constexpr auto kConnectTimeout = std::chrono::seconds(5);
constexpr auto kResponseTimeout = std::chrono::seconds(20);

}  // namespace

std::string sanitized(std::string_view text) {
  constexpr std::size_t kMaxBytes = 400;
  std::string fit = printable(text.substr(0, kMaxBytes)).substr(0, kMaxBytes);
  if (!is_utf8(fit)) std::ranges::replace_if(fit, [](unsigned char byte) { return byte > '~'; }, '?');
  return fit;
}

std::string name_of(kafka::KafkaError error) {
  const std::string_view name = kafka::kind_of(error).name;
  return name == "kUnknown" ? fmt::format("error {}", std::to_underlying(error)) : upper_case(error_label(name));
}

std::unexpected<Error> SourceConnection::close(ErrorCode code, std::string_view why) {
  link_.reset();
  return fail(code, sanitized(fmt::format("{}: {}", address_, why)));
}

io::Flow<Result<std::int16_t>> SourceConnection::agree_on(Api api) {
  if (!link_) WALRUS_CO_TRY(co_await connect());
  const auto served = versions_.find(api.key);
  if (served == versions_.end() || served->second.newest < api.oldest || served->second.oldest > api.newest) {
    co_return close(ErrorCode::kUnsupported,
                    fmt::format("it serves none of the versions {} to {} of {}; a source must be Kafka {} or later",
                                api.oldest, api.newest, api.name, kOldestKafka));
  }
  co_return std::min(api.newest, served->second.newest);
}

io::Flow<Result<std::string>> SourceConnection::exchange(Api api, kafka::Writer body) {
  kafka::Writer header(0, false);
  header(api.key, body.version(), ++correlation_, kClientId);
  std::string request(std::move(header).finish().front().view());
  if (body.flexible()) request += '\0';  // no tagged fields
  for (const SharedBytes& piece : std::move(body).finish()) request += piece.view();
  io::Timer timeout;
  auto response = co_await io::completion<Result<std::string>>([&](auto done) {
    timeout = loop_.after(api.key == kApiVersions.key ? kConnectTimeout : kResponseTimeout,
                          [done] { done(fail(ErrorCode::kTimedOut, "no response")); });
    link_->exchange(std::move(request), done);
  });
  if (response) co_return response;
  co_return close(response.error().code, fmt::format("{} (at {})", response.error().detail, api.name));
}

io::Flow<Status> SourceConnection::connect() {
  WALRUS_CO_ASSIGN(const Credentials credentials, network_.credentials(config_.credentials()));
  for (const std::string& server : config_.servers()) {
    if (credentials.servers.empty() || std::ranges::count(credentials.servers, server) > 0) continue;
    co_return fail(ErrorCode::kRefused,
                   fmt::format("{} is not among the bootstrap.servers of the credentials", server));
  }
  auto opened = network_.open(address_, credentials);
  if (!opened) co_return close(opened.error().code, opened.error().detail);
  link_ = *std::move(opened);
  id_ = loop_.random() | 1;
  std::string bytes;
  WALRUS_CO_ASSIGN(const auto served,
                   co_await send<kafka::ApiVersionsResponse>(kApiVersions, 0, kafka::ApiVersionsRequest(), bytes));
  versions_.clear();
  for (const kafka::ApiVersionsResponse::Range& range : served.apis) versions_[range.key] = range;
  if (credentials.mechanism.empty()) co_return Status();
  co_return co_await log_in(credentials);
}

io::Flow<Status> SourceConnection::log_in(const Credentials& credentials) {
  std::string bytes;
  const kafka::SaslHandshakeRequest request{credentials.mechanism};
  WALRUS_CO_ASSIGN(const auto agreed, co_await send<kafka::SaslHandshakeResponse>(kSaslHandshake, 1, request, bytes));
  if (agreed.error != kafka::KafkaError::kNone) {
    co_return close(ErrorCode::kRefused, fmt::format("it does not offer {}, but [{}]", credentials.mechanism,
                                                     fmt::join(agreed.mechanisms, ", ")));
  }
  if (credentials.mechanism == "OAUTHBEARER") co_return co_await log_in_with_token(credentials);
  const auto hash = security::scram_hash(credentials.mechanism);
  if (!hash) {
    WALRUS_CO_TRY(co_await authenticate('\0' + credentials.user + '\0' + credentials.password));
    co_return Status();
  }
  security::ScramClient scram(*hash, credentials.user, credentials.password);
  WALRUS_CO_ASSIGN(const std::string challenge, co_await authenticate(scram.first()));
  const auto proof = scram.reply(challenge);
  if (!proof) co_return close(ErrorCode::kRefused, proof.error().message());
  WALRUS_CO_ASSIGN(const std::string last, co_await authenticate(*proof));
  if (!scram.check(last)) co_return close(ErrorCode::kRefused, "it has not proved that it knows the user");
  co_return Status();
}

/// RFC 7628. A broker refuses a token with a message, and sends an error code only after the client's next message.
io::Flow<Status> SourceConnection::log_in_with_token(const Credentials& credentials) {
  const auto token =
      co_await io::completion<Result<std::string>>([&](auto done) { network_.token(credentials, std::move(done)); });
  if (!token) co_return close(ErrorCode::kRefused, "the mirror gets no token: " + token.error().detail);
  constexpr char kSeparator = '\x01';
  std::string message = fmt::format("n,,{0}auth=Bearer {1}{0}", kSeparator, *token);
  for (const auto& [name, value] : credentials.extensions) message += fmt::format("{}={}{}", name, value, kSeparator);
  const auto response = co_await authenticate(message + kSeparator);
  if (response && response->empty()) co_return Status();
  if (!response && response.error().code != ErrorCode::kRefused) co_return fail(response.error());
  network_.forget_token(credentials);
  co_return close(ErrorCode::kRefused, "it does not accept the mirror's token; its log has the cause");
}

/// The broker's own message is left out: it might repeat the password.
io::Flow<Result<std::string>> SourceConnection::authenticate(std::string message) {
  std::string bytes;
  const kafka::SaslAuthenticateRequest request{{message}};
  WALRUS_CO_ASSIGN(const auto step,
                   co_await send<kafka::SaslAuthenticateResponse>(kSaslAuthenticate, 0, request, bytes));
  if (step.error == kafka::KafkaError::kNone) co_return std::string(step.message.view);
  co_return close(ErrorCode::kRefused, "it does not accept the user and password: " + name_of(step.error));
}

}  // namespace walrus::mirror
