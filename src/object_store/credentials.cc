#include "object_store/credentials.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdlib>
#include <sstream>

#include "base/text_encoding.h"
#include "base/text_file.h"
#include "object_store/xml.h"

namespace walrus::object_store {
namespace {

constexpr std::chrono::seconds kMinRenewal(1);
constexpr std::chrono::seconds kUsualRenewal(60);
constexpr std::chrono::seconds kMaxRenewal(3'600);

std::string bare(std::string_view text) {
  constexpr std::string_view kAround = " \t\r\n\"'";
  text.remove_prefix(std::min(text.find_first_not_of(kAround), text.size()));
  return std::string(text.substr(0, text.find_last_not_of(kAround) + 1));
}

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return bare(value != nullptr ? value : "");
}

Result<Keys> complete_keys(Keys keys, std::string lack) {
  if (keys.id.empty() || keys.secret.empty()) return fail(ErrorCode::kInvalidArgument, std::move(lack));
  return keys;
}

Result<Keys> keys_in(const Result<std::string>& text) { return text ? parse_keys(*text) : fail(text.error()); }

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

Result<Keys> parse_keys(std::string_view text) {
  if (bare(text).starts_with('{')) {
    const auto json = nlohmann::json::parse(text, nullptr, false);
    return keys_from_fields([&](const char* name) {
      return json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
    });
  }
  std::map<std::string, Fields> profiles;
  std::string profile = "[default]";
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    line = bare(line.starts_with("export ") ? line.substr(line.find(' ')) : line);
    if (line.starts_with('[')) profile = line;
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos || line.starts_with('#')) continue;
    profiles[profile][lower_case(bare(line.substr(0, equals)))] = bare(line.substr(equals + 1));
  }
  Fields& fields = profiles.size() == 1 ? profiles.begin()->second : profiles["[default]"];
  return complete_keys({fields["aws_access_key_id"], fields["aws_secret_access_key"], fields["aws_session_token"]},
                       "it has no aws_access_key_id and aws_secret_access_key in its default or only profile");
}

Result<std::unique_ptr<Credentials>> Credentials::open(const std::string& source, const std::string& ca_file) {
  auto self = std::make_unique<Credentials>();
  self->kind_ = lower_case(source.substr(0, source.find(':')));
  self->argument_ = source.substr(std::min(source.size(), self->kind_.size() + 1));
  if (self->kind_ == "web-identity" || self->kind_ == "container" || self->kind_ == "instance") {
    auto url = Url::parse(self->argument_);
    if (!url) {
      return fail(ErrorCode::kInvalidArgument, self->kind_ + ": needs the URL of its server; " + url.error().detail);
    }
    WALRUS_ASSIGN(self->server_, HttpClient::open(*std::move(url), ca_file));
  } else {
    WALRUS_TRY(self->load());
  }
  return self;
}

Result<Keys> Credentials::keys() {
  const std::lock_guard lock(mutex_);
  if (std::chrono::steady_clock::now() < renew_) return keys_;
  const Result<Keys> fresh = load();
  loaded_ = std::chrono::steady_clock::now();
  renew_ = loaded_ + kMinRenewal;
  if (fresh) {
    keys_ = fresh;
    const std::chrono::seconds half_life((fresh->expires - std::time(nullptr)) / 2);
    renew_ = loaded_ + (fresh->expires == 0 ? kUsualRenewal : std::clamp(half_life, kMinRenewal, kMaxRenewal));
  } else if (!keys_ || keys_->expires <= std::time(nullptr)) {
    keys_ = fail(ErrorCode::kUnavailable, fmt::format("no credentials from {}: {}", kind_, fresh.error().detail));
  }
  return keys_;
}

void Credentials::note_rejected() {
  const std::lock_guard lock(mutex_);
  renew_ = loaded_ + kMinRenewal;
}

Result<Keys> Credentials::load() {
  if (kind_ == "web-identity") return load_web_identity();
  if (kind_ == "container") return load_container();
  if (kind_ == "instance") return load_instance();
  if (kind_ == "file") return keys_in(read_text_file(argument_));
  if (kind_ == "none" && argument_.empty()) return Keys();
  if (kind_ == "env" && argument_.empty()) {
    return complete_keys(
        {variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")},
        "AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY is not set");
  }
  return fail(ErrorCode::kInvalidArgument,
              "name the source of the keys: env, file:PATH, web-identity:URL, container:URL, instance:URL or none");
}

Result<Keys> Credentials::load_web_identity() {
  const std::string role = variable("AWS_ROLE_ARN");
  const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (role.empty() || file.empty()) {
    return fail(ErrorCode::kInvalidArgument, "AWS_ROLE_ARN or AWS_WEB_IDENTITY_TOKEN_FILE is not set");
  }
  WALRUS_ASSIGN(const std::string token, read_text_file(file));
  const std::string form = query_text({{"Action", "AssumeRoleWithWebIdentity"},
                                       {"Version", "2011-06-15"},
                                       {"RoleArn", role},
                                       {"RoleSessionName", "walrus"},
                                       {"WebIdentityToken", bare(token)}});
  const HttpRequest request{
      .method = "POST", .headers = {{"content-type", "application/x-www-form-urlencoded"}}, .body = form};
  WALRUS_ASSIGN(const std::string text, ask(request));
  WALRUS_ASSIGN(const Xml xml, Xml::parse(text));
  return keys_from_fields([&](const std::string& name) {
    return bare(xml.first("/AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/" + name));
  });
}

Result<Keys> Credentials::load_container() {
  std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    WALRUS_ASSIGN(token, read_text_file(file));
  }
  HttpRequest request{.method = "GET"};
  if (!token.empty()) request.headers["authorization"] = bare(token);
  return keys_in(ask(request));
}

Result<Keys> Credentials::load_instance() {
  HttpRequest request{
      .method = "PUT", .path = "/latest/api/token", .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}}};
  WALRUS_ASSIGN(const std::string token, ask(request));
  request = {.method = "GET",
             .path = "/latest/meta-data/iam/security-credentials/",
             .headers = {{"x-aws-ec2-metadata-token", bare(token)}}};
  WALRUS_ASSIGN(const std::string role, ask(request));
  request.path += url_encoded(bare(role));
  return keys_in(ask(request));
}

Result<std::string> Credentials::ask(HttpRequest request) {
  request.path.insert(0, server_->url().path);
  WALRUS_ASSIGN(HttpResponse response, server_->send(std::move(request)));
  if (response.status == 200) return std::move(response.body);
  return fail(ErrorCode::kUnavailable,
              fmt::format("{} responds with status {}", server_->url().authority, response.status));
}

}  // namespace walrus::object_store
