#include "object_store/open.h"

#include <filesystem>

#include "base/text_encoding.h"
#include "object_store/directory.h"
#include "object_store/s3.h"

namespace walrus::object_store {
namespace {

constexpr std::string_view kS3Scheme = "s3://";
constexpr std::size_t kMaxLocationBytes = 512;

template <class T>
Result<T> of_flag(const std::string& flag, Result<T> result) {
  if (result || result.error().code == ErrorCode::kUnsupported) return result;
  return fail(ErrorCode::kInvalidArgument, flag + ": " + result.error().detail);
}

Result<http_client::Fields> encryption_headers(const std::string& text) {
  const std::string header = "x-amz-server-side-encryption";
  const std::string word = lower_case(text);
  if (word.empty()) return http_client::Fields();
  if (word == "s3") return http_client::Fields{{header, "AES256"}};
  if (word == "kms") return http_client::Fields{{header, "aws:kms"}};
  if (word.starts_with("kms:")) {
    return http_client::Fields{{header, "aws:kms"}, {header + "-aws-kms-key-id", text.substr(text.find(':') + 1)}};
  }
  return fail(ErrorCode::kInvalidArgument, "--bucket-encryption is s3, kms or kms:KEY-ID");
}

}  // namespace

Result<std::string> canonical_location(std::string text) {
  const auto wrong =
      fail(ErrorCode::kInvalidArgument,
           "a bucket is s3://NAME[/PREFIX], without keys, or a directory; a server's URL belongs in --bucket-endpoint");
  const bool is_s3 = lower_case(text).starts_with(kS3Scheme);
  if (is_s3 || lower_case(text).starts_with("file://")) text.erase(0, text.find("//") + 2);
  if (text.empty() || text.contains("://") || text.size() > kMaxLocationBytes || !is_utf8(text)) return wrong;
  std::error_code error;
  text = (is_s3 ? std::filesystem::path(text) : std::filesystem::absolute(text, error)).lexically_normal().string();
  while (text.ends_with('/')) text.pop_back();
  const std::string name = text.substr(0, text.find('/'));
  if (text.empty() || (is_s3 && (name.empty() || name.starts_with('.') || http_client::url_encoded(name) != name))) {
    return wrong;
  }
  return is_s3 ? std::string(kS3Scheme) + text : text;
}

Result<std::unique_ptr<Backend>> open_backend(const Settings& settings, Retries retries) {
  if (!settings.location.starts_with(kS3Scheme)) {
    if ((settings.endpoint + settings.credentials + settings.region + settings.ca_file + settings.encryption).empty()) {
      return std::make_unique<DirectoryBackend>(settings.location);
    }
    return fail(ErrorCode::kInvalidArgument,
                "--bucket-endpoint, -credentials, -region, -ca and -encryption need a bucket s3://NAME");
  }
  if (settings.endpoint.empty() || settings.credentials.empty()) {
    return fail(ErrorCode::kInvalidArgument,
                settings.location + " needs --bucket-endpoint and --bucket-credentials; they have no defaults");
  }
  const std::string rest = settings.location.substr(kS3Scheme.size()) + "/";
  const std::string name = rest.substr(0, rest.find('/'));
  constexpr std::string_view kPlaceholder = "{bucket}";
  std::string endpoint = settings.endpoint;
  const bool names_bucket = endpoint.contains(kPlaceholder);
  if (names_bucket) endpoint.replace(endpoint.find(kPlaceholder), kPlaceholder.size(), name);
  WALRUS_ASSIGN(const http_client::Url url, of_flag("--bucket-endpoint", http_client::Url::parse(endpoint)));
  S3Backend::Parts parts{.path = names_bucket ? url.path : url.path + "/" + name,
                         .prefix = rest.substr(name.size() + 1),
                         .region = settings.region.empty() ? "us-east-1" : settings.region,
                         .patient = retries == Retries::kPatient};
  WALRUS_ASSIGN(parts.server,
                of_flag("--bucket-ca", http_client::Client::open(url, bucket_trust(settings.ca_file),
                                                                 http_client::Client::Route::kByEnvironment)));
  WALRUS_ASSIGN(parts.credentials,
                of_flag("--bucket-credentials", Credentials::open(settings.credentials, settings.ca_file)));
  WALRUS_ASSIGN(parts.put_headers, encryption_headers(settings.encryption));
  return std::make_unique<S3Backend>(std::move(parts));
}

}  // namespace walrus::object_store
