#include "object_store/credentials.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <sstream>
#include <utility>

#include "base/environment.h"
#include "base/text_encoding.h"
#include "base/text_file.h"
#include "object_store/refusal.h"
#include "object_store/xml.h"

namespace walrus::object_store {
namespace {

constexpr std::chrono::seconds kMinRenewal(1);
constexpr std::chrono::seconds kUsualRenewal(60);
constexpr std::chrono::seconds kMaxRenewal(3'600);

Result<Keys> complete_keys(Keys keys, std::string lack) {
  if (keys.id.empty() || keys.secret.empty()) return fail(ErrorCode::kInvalidArgument, std::move(lack));
  return keys;
}

Result<Keys> keys_in(const Result<std::string>& text, const std::string& profile = {}) {
  return text ? parse_keys(*text, profile) : fail(text.error());
}

/// Amazon's file `config` writes "[profile name]".
std::string profile_of(std::string_view heading) {
  constexpr std::string_view kWord = "profile ";
  const std::string name = without_quotes(heading.substr(1, heading.find(']') - 1));
  return name.starts_with(kWord) ? without_quotes(name.substr(kWord.size())) : name;
}

/// `field(name)` gives the text of a field of Amazon's responses.
Result<Keys> keys_from_fields(auto field) {
  std::tm parts{};
  const bool expires = ::strptime(field("Expiration").c_str(), "%Y-%m-%dT%H:%M:%S", &parts) != nullptr;
  return complete_keys({.id = field("AccessKeyId"),
                        .secret = field("SecretAccessKey"),
                        .token = field(field("Token").empty() ? "SessionToken" : "Token"),
                        .expires = expires ? ::timegm(&parts) : 0},
                       "it has no AccessKeyId and SecretAccessKey");
}

}  // namespace

http_client::Trust bucket_trust(const std::string& ca_file) {
  return {.ca_file = ca_file.empty() ? environment_value("AWS_CA_BUNDLE") : ca_file, .flag = "--bucket-ca"};
}

Result<Keys> parse_keys(std::string_view text, const std::string& profile) {
  if (without_quotes(text).starts_with('{')) {
    const auto json = nlohmann::json::parse(text, nullptr, false);
    return keys_from_fields([&](const char* name) {
      return json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
    });
  }
  std::map<std::string, http_client::Fields> profiles;
  std::string section;  // empty before the first heading
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    line = without_quotes(line.starts_with("export ") ? line.substr(line.find(' ')) : line);
    if (line.starts_with('[')) section = profile_of(line);
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos || line.starts_with('#')) continue;
    profiles[section][lower_case(without_quotes(line.substr(0, equals)))] = without_quotes(line.substr(equals + 1));
  }
  const bool takes_only = profiles.size() == 1 && (profile.empty() || profiles.contains(""));
  const std::string chosen = !profile.empty() ? profile : profiles.contains("default") ? "default" : "";
  http_client::Fields& fields = takes_only ? profiles.begin()->second : profiles[chosen];
  return complete_keys(
      {fields["aws_access_key_id"], fields["aws_secret_access_key"], fields["aws_session_token"]},
      "it has no aws_access_key_id and aws_secret_access_key in " +
          (profile.empty() ? "its default or only profile" : "the profile " + profile + " (AWS_PROFILE)"));
}

std::string container_url(const std::string& named, const std::string& relative_uri, const std::string& full_uri) {
  if (named.empty()) return relative_uri.empty() ? full_uri : "http://169.254.170.2" + relative_uri;
  const auto url = http_client::Url::parse(named);
  return url && url->path.empty() ? named.substr(0, named.find_last_not_of('/') + 1) + relative_uri : named;
}

Result<std::unique_ptr<Credentials>> Credentials::open(const std::string& source, const std::string& ca_file) {
  auto self = std::make_unique<Credentials>();
  self->kind_ = lower_case(source.substr(0, source.find(':')));
  self->argument_ = source.substr(std::min(source.size(), self->kind_.size() + 1));
  if (self->kind_ == "container") {
    self->argument_ = container_url(self->argument_, environment_value("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"),
                                    environment_value("AWS_CONTAINER_CREDENTIALS_FULL_URI"));
  }
  if (self->kind_ == "web-identity" || self->kind_ == "container" || self->kind_ == "instance") {
    auto url = http_client::Url::parse(self->argument_);
    if (!url) {
      return fail(ErrorCode::kInvalidArgument, self->kind_ + ": needs the URL of its server; " + url.error().detail);
    }
    // The servers of `container` and `instance` are link-local, and their keys must not pass through a proxy.
    const auto route = self->kind_ == "web-identity" ? http_client::Client::Route::kByEnvironment
                                                     : http_client::Client::Route::kDirect;
    WALRUS_ASSIGN(self->server_, http_client::Client::open(*std::move(url), bucket_trust(ca_file), route));
  } else {
    WALRUS_TRY(self->load());
  }
  return self;
}

Result<Keys> Credentials::keys() {
  std::unique_lock lock(mutex_);
  if (std::chrono::steady_clock::now() < renew_) return keys_;
  if (!std::exchange(renewing_, true)) renewal_ = std::jthread([this] { renew(); });
  const bool still_valid = server_ && keys_ && (keys_->expires == 0 || keys_->expires > std::time(nullptr) + 1);
  if (!still_valid) renewed_.wait(lock, [this] { return !renewing_; });
  return keys_;
}

void Credentials::renew() {
  const Result<Keys> fresh = load();
  const std::lock_guard lock(mutex_);
  loaded_ = std::chrono::steady_clock::now();
  renew_ = loaded_ + kMinRenewal;
  if (fresh) {
    keys_ = fresh;
    const std::chrono::seconds half_life((fresh->expires - std::time(nullptr)) / 2);
    renew_ = loaded_ + (fresh->expires == 0 ? kUsualRenewal : std::clamp(half_life, kMinRenewal, kMaxRenewal));
  } else if (!keys_ || keys_->expires <= std::time(nullptr)) {
    keys_ = fail(ErrorCode::kUnavailable, fmt::format("no credentials from {}: {}", kind_, fresh.error().detail));
  }
  renewing_ = false;
  renewed_.notify_all();
}

void Credentials::note_rejected() {
  const std::lock_guard lock(mutex_);
  renew_ = loaded_ + kMinRenewal;
}

Result<Keys> Credentials::load() {
  if (kind_ == "web-identity") return load_web_identity();
  if (kind_ == "container") return load_container();
  if (kind_ == "instance") return load_instance();
  if (kind_ == "file") return keys_in(read_text_file(argument_), environment_value("AWS_PROFILE"));
  if (kind_ == "none" && argument_.empty()) return Keys();
  if (kind_ == "env" && argument_.empty()) {
    return complete_keys({environment_value("AWS_ACCESS_KEY_ID"), environment_value("AWS_SECRET_ACCESS_KEY"),
                          environment_value("AWS_SESSION_TOKEN")},
                         "AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY is not set");
  }
  return fail(ErrorCode::kInvalidArgument,
              "name the source of the keys: env, file:PATH, web-identity:URL, container[:URL], instance:URL or none");
}

Result<Keys> Credentials::load_web_identity() {
  const std::string role = environment_value("AWS_ROLE_ARN");
  const std::string file = environment_value("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (role.empty() || file.empty()) {
    return fail(ErrorCode::kInvalidArgument, "AWS_ROLE_ARN or AWS_WEB_IDENTITY_TOKEN_FILE is not set");
  }
  WALRUS_ASSIGN(const std::string token, read_text_file(file));
  const std::string form = http_client::query_text({{"Action", "AssumeRoleWithWebIdentity"},
                                                    {"Version", "2011-06-15"},
                                                    {"RoleArn", role},
                                                    {"RoleSessionName", "walrus"},
                                                    {"WebIdentityToken", without_quotes(token)}});
  const http_client::Request request{
      .method = "POST", .headers = {{"content-type", "application/x-www-form-urlencoded"}}, .body = form};
  WALRUS_ASSIGN(const std::string text, ask(request, without_quotes(token)));
  WALRUS_ASSIGN(const Xml xml, Xml::parse(text));
  return keys_from_fields([&](const std::string& name) {
    return without_quotes(
        xml.first("/AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/" + name));
  });
}

Result<Keys> Credentials::load_container() {
  std::string token = environment_value("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = environment_value("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    WALRUS_ASSIGN(token, read_text_file(file));
  }
  http_client::Request request{.method = "GET"};
  if (!token.empty()) request.headers["authorization"] = without_quotes(token);
  return keys_in(ask(request, without_quotes(token)));
}

Result<Keys> Credentials::load_instance() {
  http_client::Request request{
      .method = "PUT", .path = "/latest/api/token", .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}}};
  WALRUS_ASSIGN(const std::string token, ask(request, ""));
  request = {.method = "GET",
             .path = "/latest/meta-data/iam/security-credentials/",
             .headers = {{"x-aws-ec2-metadata-token", without_quotes(token)}}};
  WALRUS_ASSIGN(const std::string role, ask(request, without_quotes(token)));
  request.path += http_client::url_encoded(without_quotes(role));
  return keys_in(ask(request, without_quotes(token)));
}

Result<std::string> Credentials::ask(http_client::Request request, std::string_view secret) {
  request.path.insert(0, server_->url().path);
  WALRUS_ASSIGN(http_client::Response response, server_->send(std::move(request)));
  if (response.status == 200) return std::move(response.body);
  return fail(ErrorCode::kUnavailable,
              fmt::format("{} responds with {}", server_->url().authority, read_refusal(response, {secret}).text));
}

}  // namespace walrus::object_store
