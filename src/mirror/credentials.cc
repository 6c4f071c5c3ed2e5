#include "mirror/credentials.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "admin/known_configs.h"
#include "base/text_encoding.h"
#include "security/scram.h"

namespace walrus::mirror {
namespace {

using Properties = std::map<std::string, std::string, std::less<>>;

std::unexpected<Error> wrong_property(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  return trimmed(line);
}

Result<Properties> read_properties(std::string_view text) {
  Properties properties;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = take_line(text);
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    const std::string name(trimmed(line.substr(0, line.find('='))));
    // Errors show the names of properties, so a line with a bare password must not pass for a name.
    const bool is_name =
        name.contains('.') && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz.") == std::string::npos;
    if (!line.contains('=') || !is_name) {
      return wrong_property(fmt::format("line {} is not a property of security, such as sasl.username=NAME", number));
    }
    std::string& value = properties[name] = trimmed(line.substr(line.find('=') + 1));
    for (; name == "sasl.jaas.config" && value.ends_with('\\'); ++number) {
      value.pop_back();
      value += take_line(text);
    }
  }
  return properties;
}

/// Parses the options in `Module required name="value" name='value';`.
Result<Properties> jaas_options(std::string_view text) {
  if (text.contains('\\')) return wrong_property("sasl.jaas.config has an escape: use sasl.username and sasl.password");
  Properties options;
  while (text.contains('=')) {
    const std::string_view words = trimmed(text.substr(0, text.find('=')));
    text = trimmed(text.substr(text.find('=') + 1));
    const bool quoted = text.starts_with('"') || text.starts_with('\'');
    const std::size_t end = quoted ? text.find(text.front(), 1) : text.find_first_of(" \t;");
    if (end == std::string_view::npos) return wrong_property("sasl.jaas.config ends within a value");
    options[std::string(words.substr(words.find_last_of(" \t") + 1))] =
        quoted ? text.substr(1, end - 1) : text.substr(0, end);
    text.remove_prefix(end + 1);
  }
  return options;
}

/// Removes the property, under either of its names.
std::string take_property(Properties& properties, const std::string& name, const std::string& other_name = {}) {
  const auto other = properties.extract(other_name);
  const auto first = properties.extract(name);
  return first ? first.mapped() : other ? other.mapped() : std::string();
}

Status read_extensions(Properties& properties, Properties& jaas, Credentials& to) {
  constexpr std::string_view kJaasPrefix = "extension_";
  const std::string listed = take_property(properties, "sasl.oauthbearer.extensions");
  for (const std::string_view item : admin::list_items(listed)) {
    if (!item.contains('=')) {
      return wrong_property("sasl.oauthbearer.extensions must be NAME=VALUE, with commas between");
    }
    to.extensions[std::string(trimmed(item.substr(0, item.find('='))))] = trimmed(item.substr(item.find('=') + 1));
  }
  for (const auto& [name, value] : jaas) {
    if (name.starts_with(kJaasPrefix)) to.extensions[name.substr(kJaasPrefix.size())] = value;
  }
  std::erase_if(jaas, [&](const auto& option) { return option.first.starts_with(kJaasPrefix); });
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  for (const auto& [name, value] : to.extensions) {
    if (!name.empty() && name != "auth" && std::ranges::all_of(name, is_letter) && !value.contains('\x01')) continue;
    return wrong_property("the name of an extension of OAUTHBEARER has only letters, and is not auth");
  }
  return {};
}

/// The client credentials grant of OAuth 2.0, or a token in a file. Each value has a name in librdkafka, and two in
/// Java.
Status read_oauth(Properties& properties, Credentials& to) {
  WALRUS_ASSIGN(Properties jaas, jaas_options(take_property(properties, "sasl.jaas.config")));
  const std::string method = lower_case(take_property(properties, "sasl.oauthbearer.method"));
  const std::string handler = take_property(properties, "sasl.login.callback.handler.class");
  if ((!method.empty() && method != "oidc") ||
      (!handler.empty() && !handler.ends_with(".OAuthBearerLoginCallbackHandler"))) {
    return wrong_property("a mirror gets tokens as with sasl.oauthbearer.method=oidc, or Kafka's own login handler");
  }
  WALRUS_TRY(read_extensions(properties, jaas, to));
  const std::string url = take_property(properties, "sasl.oauthbearer.token.endpoint.url");
  if (url.starts_with("file:")) {
    to.token_file = url.substr(url.starts_with("file://") ? url.find('/') + 2 : url.find(':') + 1);
  } else {
    const auto take = [&](const std::string& name, const std::string& java_name, const std::string& jaas_name) {
      if (jaas.contains(jaas_name)) return take_property(jaas, jaas_name);
      return take_property(properties, "sasl.oauthbearer." + name, "sasl.oauthbearer." + java_name);
    };
    to.token_url = url;
    to.user = take("client.id", "client.credentials.client.id", "clientId");
    to.password = take("client.secret", "client.credentials.client.secret", "clientSecret");
    to.scope = take("scope", "scope", "scope");
    to.token_ca = take_property(properties, "https.ca.location");
  }
  if (!jaas.empty()) {
    return wrong_property("sasl.jaas.config may have clientId, clientSecret, scope and extension_NAME");
  }
  if (!to.token_file.empty() || (!to.token_url.empty() && !to.user.empty() && !to.password.empty())) return {};
  return wrong_property(
      "give sasl.oauthbearer.token.endpoint.url, and unless that is file:PATH, sasl.oauthbearer.client.id and "
      "sasl.oauthbearer.client.secret");
}

Status read_login(Properties& properties, Credentials& to) {
  to.mechanism = upper_case(take_property(properties, "sasl.mechanism", "sasl.mechanisms"));
  if (to.mechanism == "OAUTHBEARER") return read_oauth(properties, to);
  if (to.mechanism != "PLAIN" && !security::scram_hash(to.mechanism)) {
    return wrong_property("sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
  }
  WALRUS_ASSIGN(Properties jaas, jaas_options(take_property(properties, "sasl.jaas.config")));
  to.user = jaas.empty() ? take_property(properties, "sasl.username") : take_property(jaas, "username");
  to.password = jaas.empty() ? take_property(properties, "sasl.password") : take_property(jaas, "password");
  if (!to.user.empty() && !to.password.empty() && jaas.empty()) return {};
  return wrong_property("give sasl.username and sasl.password, or sasl.jaas.config with username and password alone");
}

Status read_tls(Properties& properties, Credentials& to) {
  for (const std::string store : {"ssl.truststore", "ssl.keystore"}) {
    if (upper_case(take_property(properties, store + ".type")) == "PEM" || !properties.contains(store + ".location")) {
      continue;
    }
    return wrong_property(
        fmt::format("{0}.location needs {0}.type=PEM: convert it with keytool and openssl pkcs12", store));
  }
  to.ca = take_property(properties, "ssl.ca.location", "ssl.truststore.location");
  to.certificate = take_property(properties, "ssl.certificate.location", "ssl.keystore.location");
  to.key = take_property(properties, "ssl.key.location");
  const auto names = properties.extract("ssl.endpoint.identification.algorithm");
  if (!names || lower_case(names.mapped()) == "https") return {};
  return wrong_property("ssl.endpoint.identification.algorithm must be https: the names of brokers are always checked");
}

}  // namespace

Result<Credentials> parse_credentials(std::string_view text) {
  WALRUS_ASSIGN(Properties properties, read_properties(text));
  const std::string protocol = upper_case(take_property(properties, "security.protocol"));
  if (protocol != "PLAINTEXT" && protocol != "SSL" && protocol != "SASL_PLAINTEXT" && protocol != "SASL_SSL") {
    return wrong_property("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  Credentials credentials{.tls = protocol.ends_with("SSL")};
  if (credentials.tls) WALRUS_TRY(read_tls(properties, credentials));
  if (protocol.starts_with("SASL")) WALRUS_TRY(read_login(properties, credentials));
  const std::string servers = take_property(properties, "bootstrap.servers");
  for (const std::string_view server : admin::list_items(servers)) credentials.servers.emplace_back(server);
  if (properties.empty()) return credentials;
  return wrong_property(fmt::format("{} would have no effect with {}: remove it", properties.begin()->first, protocol));
}

}  // namespace walrus::mirror
