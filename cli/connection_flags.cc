#include "cli/connection_flags.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "cli/address_variable.h"
#include "cli/connection_sources.h"
#include "cli/console.h"
#include "cli/flag_helpers.h"
#include "cli/password.h"
#include "cli/token_file.h"
#include "client/answer.h"

namespace walrus::cli {
namespace {

constexpr const char* kDefaultAddress = "127.0.0.1:9091";

client::Result<void> apply_addresses(const ConnectionConfig& config, client::Options& options) {
  const std::string addresses = config.addresses.value_or(kDefaultAddress);
  auto endpoints = client::parse_endpoints(addresses);
  if (!endpoints) {
    const char* const variable = std::getenv(kAddressVariable);
    const bool from_variable = variable != nullptr && addresses == variable;
    return client::invalid_request(
        fmt::format("{}: {}", from_variable ? kAddressVariable : "--addr", endpoints.error().text));
  }
  options.endpoints = std::move(*endpoints);
  if (const auto misspelt = config.addresses ? std::nullopt : misspelt_address_variable()) {
    print_error(
        fmt::format("{} is not read, the variable is {}; going on with {}", *misspelt, kAddressVariable, addresses));
  }
  return {};
}

client::Result<std::string> password_of(const ConnectionConfig& config) {
  if (config.password_file) return password_in(*config.password_file);
  if (config.password) return *config.password;
  return ask_password("Password of " + *config.user);
}

}  // namespace

void add_connection_flags(CLI::App& app, ConnectionFlags& flags) {
  // An empty value counts as given, too: it overrides the profile.
  const auto add = [&app](const char* name, std::optional<std::string>& given, const char* description) {
    return app.add_option_function<std::string>(name, [&given](const auto& value) { given = value; }, description);
  };
  add("--addr", flags.given.addresses,
      "HOST:PORT of a node's --client-port, not of its Kafka port; a comma-separated list is tried in order (or set "
      "WALRUS_ADDR)")
      ->default_str(kDefaultAddress);
  add("--bootstrap-server", flags.given.addresses, "")->group(kHidden)->excludes("--addr");
  app.add_option("--profile", flags.profile,
                 "read defaults for these flags from ~/.config/walrus/NAME.toml (or set WALRUS_PROFILE)")
      ->check(reject_empty);
  app.add_flag("--tls", flags.tls, "connect with TLS, as with an address tls://HOST:PORT");
  add("--tls-ca", flags.given.ca,
      "the CA of the nodes' certificates, if this machine does not trust it; turns TLS on (or set WALRUS_TLS_CA)");
  add("--tls-cert", flags.given.certificate, "a client certificate; its name is the user name");
  add("--tls-key", flags.given.key, "its private key, if that is in another file");
  add("--user", flags.given.user, "log in; asks for the password (or set WALRUS_USER)");
  add("--password-file", flags.given.password_file, "a file whose first line is the password (or set WALRUS_PASSWORD)");
  add("--mechanism", flags.given.mechanism, "SCRAM-SHA-256 (default) or SCRAM-SHA-512");
  add("--token-file", flags.given.token_file,
      "log in with the OAuth token in this file; turns TLS on (or set WALRUS_TOKEN_FILE)");
  app.add_option("--timeout", flags.timeout_seconds, "how long to wait for a reply, in seconds or with a unit")
      ->transform([](const std::string& text) {
        const Result<std::uint64_t> ms = parse_duration_ms(text);
        return ms ? std::to_string(static_cast<double>(*ms) / 1'000) : text;
      })
      ->check(CLI::Range(0.001, 86'400.0))
      ->capture_default_str();
  app.add_option("--max-frame-bytes", flags.max_frame_bytes, "max request size; above 65536 it is negotiated")
      ->transform(with_unit(Unit::kBytes))
      ->check(CLI::Range(std::size_t{64}, limits::kMaxSkippedFrameBytes))
      ->capture_default_str();
}

client::Result<void> apply_connection_flags(const ConnectionFlags& flags, client::Options& options) {
  const auto combined = combine_sources(flags.given, flags.profile);
  if (!combined) return std::unexpected(combined.error());
  const ConnectionConfig& config = *combined;
  if (auto applied = apply_addresses(config, options); !applied) return applied;
  client::Security& security = options.security;
  security.ca = config.ca.value_or("");
  security.certificate = config.certificate.value_or("");
  security.key = config.key.value_or("");
  if (config.token_file && !config.token_file->empty()) {
    if (config.user && !config.user->empty()) return client::invalid_request("say --user or --token-file, not both");
    auto token = open_token_file(*config.token_file);
    if (!token) return std::unexpected(token.error());
    security.token = *std::move(token);
  }
  security.tls =
      flags.tls || config.tls.value_or(!security.ca.empty() || !security.certificate.empty() || security.token);
  if (config.mechanism) security.mechanism = *config.mechanism;
  if (config.user && !config.user->empty()) {
    auto password = password_of(config);
    if (!password) return std::unexpected(password.error());
    security.user = *config.user;
    security.password = *std::move(password);
  }
  options.reply_timeout =
      std::chrono::milliseconds(static_cast<std::int64_t>(std::ceil(flags.timeout_seconds * 1'000)));
  // A short --timeout also shortens the wait for a node that does not respond at all, but not below one second, which
  // any node may need to connect.
  options.connect_timeout =
      std::clamp(options.reply_timeout, std::chrono::milliseconds(1'000), options.connect_timeout);
  options.max_frame_bytes = flags.max_frame_bytes;
  return {};
}

}  // namespace walrus::cli
