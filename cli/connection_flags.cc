#include "cli/connection_flags.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "cli/address_variable.h"
#include "cli/console.h"
#include "cli/password.h"
#include "client/answer.h"

namespace walrus::cli {
namespace {

constexpr const char* kPasswordVariable = "WALRUS_PASSWORD";

/// What the command line and the environment say.
ConnectionWords words_of(const CLI::App& app, const ConnectionFlags& flags) {
  ConnectionWords words;
  const auto take = [&app](const char* flag, const std::string& value) {
    return app.get_option(flag)->count() > 0 ? std::optional(value) : std::nullopt;
  };
  words.addresses = take("--addr", flags.addresses);
  if (flags.tls) words.tls = true;
  words.ca = take("--tls-ca", flags.ca);
  words.certificate = take("--tls-cert", flags.certificate);
  words.key = take("--tls-key", flags.key);
  words.user = take("--user", flags.user);
  words.password_file = take("--password-file", flags.password_file);
  words.mechanism = take("--mechanism", flags.mechanism);
  const char* const password = std::getenv(kPasswordVariable);
  if (!words.password_file && password != nullptr && *password != '\0') words.password = password;
  return words;
}

client::Result<void> apply_addresses(const ConnectionFlags& flags, const ConnectionWords& words,
                                     client::Options& options) {
  const std::string addresses = words.addresses.value_or(flags.addresses);
  auto endpoints = client::parse_endpoints(addresses);
  if (!endpoints) {
    const char* const variable = std::getenv(kAddressVariable);
    const bool from_variable = variable != nullptr && addresses == variable;
    return client::invalid_request(
        fmt::format("{}: {}", from_variable ? kAddressVariable : "--addr", endpoints.error().text));
  }
  options.endpoints = std::move(*endpoints);
  if (const auto misspelt = words.addresses ? std::nullopt : misspelt_address_variable()) {
    print_error(
        fmt::format("{} is not read, the variable is {}; going on with {}", *misspelt, kAddressVariable, addresses));
  }
  return {};
}

client::Result<std::string> password_of(const ConnectionWords& words) {
  if (words.password_file) return password_in(*words.password_file);
  if (words.password) return *words.password;
  return ask_password("Password of " + *words.user);
}

}  // namespace

void add_connection_flags(CLI::App& app, ConnectionFlags& flags) {
  app.add_option("--addr", flags.addresses, "HOST:PORT of a node; several with commas: tried in this order")
      ->envname(kAddressVariable)
      ->capture_default_str();
  app.add_option("--profile", flags.profile, "~/.config/walrus/NAME.toml says what the following flags do not")
      ->envname("WALRUS_PROFILE");
  app.add_flag("--tls", flags.tls, "connect with TLS, as with an address tls://HOST:PORT");
  app.add_option("--tls-ca", flags.ca,
                 "the CA of the nodes' certificates, if this machine does not know it; turns TLS on")
      ->envname("WALRUS_TLS_CA");
  app.add_option("--tls-cert", flags.certificate, "a certificate to show; its name is the user's");
  app.add_option("--tls-key", flags.key, "its private key, if that is in another file");
  app.add_option("--user", flags.user, "log in; asks for the password")->envname("WALRUS_USER");
  app.add_option("--password-file", flags.password_file, "the password is its first line (or in WALRUS_PASSWORD)");
  app.add_option("--mechanism", flags.mechanism, "SCRAM-SHA-256 (default) or SCRAM-SHA-512");
  app.add_option("--timeout", flags.timeout_seconds, "seconds to wait for an answer")
      ->check(CLI::Range(0.001, 86'400.0))
      ->capture_default_str();
  app.add_option("--max-frame-bytes", flags.max_frame_bytes, "longest request; the server is asked for more than 65536")
      ->check(CLI::Range(std::size_t{64}, limits::kMaxSkippedFrameBytes))
      ->capture_default_str();
}

client::Result<void> apply_connection_flags(const CLI::App& app, const ConnectionFlags& flags,
                                            client::Options& options) {
  const auto profile = read_profile(flags.profile);
  if (!profile) return std::unexpected(profile.error());
  ConnectionWords words = words_of(app, flags);
  complete(words, *profile);
  if (auto applied = apply_addresses(flags, words, options); !applied) return applied;
  client::Security& security = options.security;
  security.ca = words.ca.value_or("");
  security.certificate = words.certificate.value_or("");
  security.key = words.key.value_or("");
  security.tls = words.tls.value_or(!security.ca.empty() || !security.certificate.empty());
  if (words.mechanism) security.mechanism = *words.mechanism;
  if (words.user && !words.user->empty()) {
    auto password = password_of(words);
    if (!password) return std::unexpected(password.error());
    security.user = *words.user;
    security.password = *std::move(password);
  }
  options.reply_timeout =
      std::chrono::milliseconds(static_cast<std::int64_t>(std::ceil(flags.timeout_seconds * 1'000)));
  // For nodes that do not answer at all. Any node may need a second.
  options.connect_timeout =
      std::clamp(options.reply_timeout, std::chrono::milliseconds(1'000), options.connect_timeout);
  options.max_frame_bytes = flags.max_frame_bytes;
  return {};
}

}  // namespace walrus::cli
