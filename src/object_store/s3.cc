#include "object_store/s3.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <iterator>
#include <random>
#include <thread>

#include "object_store/refusal.h"
#include "object_store/xml.h"
#include "security/base64.h"
#include "security/digest.h"

namespace walrus::object_store {
namespace {

constexpr unsigned kS3Attempts = 4;
constexpr unsigned kFirstS3PauseMs = 50;
constexpr unsigned kMaxS3PauseMs = 5'000;
constexpr auto kS3RetryTimeout = std::chrono::minutes(2);

}  // namespace

Result<Response> parse_listing(std::string_view text, const std::string& prefix) {
  const Xml xml = Xml::parse(text).value_or(Xml());
  const std::string truncated = xml.first("/ListBucketResult/IsTruncated");
  Response page{.keys = xml.all("/ListBucketResult/Contents/Key")};
  if (truncated == "true") page.next = xml.first("/ListBucketResult/NextContinuationToken");
  if (truncated != "false" && page.next.empty()) return fail(ErrorCode::kUnavailable, "the listing is incomplete");
  const std::vector<std::string> sizes = xml.all("/ListBucketResult/Contents/Size");
  if (sizes.size() != page.keys.size()) return fail(ErrorCode::kUnavailable, "the listing lacks the size of an object");
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    std::uint64_t& size = page.sizes[page.keys[i].substr(std::min(prefix.size(), page.keys[i].size()))];
    std::from_chars(sizes[i].data(), sizes[i].data() + sizes[i].size(), size);
  }
  std::erase_if(page.keys, [](const std::string& key) { return key.ends_with('/'); });  // some servers list folders
  std::ranges::move(xml.all("/ListBucketResult/CommonPrefixes/Prefix"), std::back_inserter(page.keys));
  for (std::string& key : page.keys) {
    if (!key.starts_with(prefix)) return fail(ErrorCode::kUnavailable, "the listing has a key that was not asked for");
    key.erase(0, prefix.size());
  }
  return page;
}

void S3Backend::interrupt() {
  parts_.server->interrupt();
  parts_.credentials->interrupt();
}

Result<Response> S3Backend::execute(const Request& request) {
  const http_client::Request http = translate(request);
  const auto deadline = std::chrono::steady_clock::now() + kS3RetryTimeout;
  unsigned pause_ms = kFirstS3PauseMs;
  for (unsigned attempts = 1;; ++attempts, pause_ms = std::min(2 * pause_ms, kMaxS3PauseMs)) {
    Result<Response> response = attempt(request, http);
    if (response) return response;
    const Error& error = response.error();
    if (error.code == ErrorCode::kNotFound && request.kind == Request::Kind::kRemove) return Response();
    const bool waits = parts_.patient && reached_ && std::chrono::steady_clock::now() < deadline;
    if (error.code != ErrorCode::kUnavailable || (attempts >= kS3Attempts && !waits) || parts_.server->interrupted()) {
      return fail(error.code, fmt::format("{} {}: {}", http.method, request.key, error.detail));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms + std::random_device()() % pause_ms));
  }
}

http_client::Request S3Backend::translate(const Request& request) const {
  http_client::Request http{.method = "GET",
                            .path = parts_.path + "/" + http_client::url_encoded(parts_.prefix + request.key, true),
                            .headers = {{"host", parts_.server->url().authority}},
                            .body = request.body.view()};
  switch (request.kind) {
    case Request::Kind::kGet:
      http.max_response_bytes = request.size != 0 ? std::max(request.size, http.max_response_bytes) : kMaxObjectBytes;
      if (request.size != 0) {
        http.headers["range"] = fmt::format("bytes={}-{}", request.position, request.position + request.size - 1);
      }
      break;
    case Request::Kind::kPut:
      http.method = "PUT";
      http.headers.insert(parts_.put_headers.begin(), parts_.put_headers.end());
      if (const std::string sum = security::md5(http.body); !sum.empty()) {
        http.headers["content-md5"] = security::to_base64(sum);
      }
      break;
    case Request::Kind::kRemove:
      http.method = "DELETE";
      break;
    case Request::Kind::kList:
      http.path = parts_.path.empty() ? "/" : parts_.path;
      http.query = {
          {"list-type", "2"}, {"max-keys", std::to_string(kKeysPerPage)}, {"prefix", parts_.prefix + request.key}};
      if (!request.after.empty()) http.query["continuation-token"] = request.after;
      if (request.shallow) http.query["delimiter"] = "/";
      break;
  }
  // The signature covers the MD5 sum, which saves a second pass over the body.
  http.headers["x-amz-content-sha256"] =
      http.headers.contains("content-md5") ? "UNSIGNED-PAYLOAD" : sha256_hex(http.body);
  return http;
}

Result<Response> S3Backend::attempt(const Request& request, http_client::Request http) {
  WALRUS_ASSIGN(const Keys keys, parts_.credentials->keys());
  if (!keys.id.empty()) sign(http, keys, parts_.region, std::time(nullptr));
  WALRUS_ASSIGN(http_client::Response response, parts_.server->send(std::move(http)));
  if (response.status / 100 != 2) return fail(error_of(response, keys));
  if (request.kind == Request::Kind::kList) {
    WALRUS_ASSIGN(Response page, parse_listing(response.body, parts_.prefix));
    if (!page.next.empty() && page.next == request.after) {
      return fail(ErrorCode::kUnavailable, "the listing does not advance");
    }
    reached_ = true;
    return page;
  }
  if (request.kind != Request::Kind::kGet && !response.body.empty()) return fail(error_of(response, keys));
  if (request.size != 0 && response.body.size() != request.size) {
    return fail(ErrorCode::kCorrupt, fmt::format("{} bytes came, not {}", response.body.size(), request.size));
  }
  return Response{.body = SharedBytes(std::move(response.body))};
}

Error S3Backend::error_of(const http_client::Response& response, const Keys& keys) {
  const auto [code, text] = read_refusal(response, {keys.secret, keys.token});
  const unsigned status = response.status;
  if (!code.empty()) reached_ = true;
  if (status == 404 && code == "NoSuchKey") return {ErrorCode::kNotFound, text};
  if (status == 416) return {ErrorCode::kCorrupt, text};
  if (status / 100 == 3 || code == "AuthorizationHeaderMalformed") {
    return {ErrorCode::kRefused, text + "; check --bucket-endpoint and --bucket-region"};
  }
  if (status == 401 || status == 403 || code.contains("Token")) parts_.credentials->note_rejected();
  const bool passes = status / 100 != 4 || status == 408 || status == 429 || code == "RequestTimeout" ||
                      code == "BadDigest" || code == "IncompleteBody" || code == "ExpiredToken";
  return {passes ? ErrorCode::kUnavailable : ErrorCode::kRefused, text};
}

}  // namespace walrus::object_store
