#include "http_client/client.h"

#include <fmt/core.h>

#include <array>
#include <cstdlib>
#include <utility>

#include "base/assert.h"
#include "base/environment.h"
#include "base/text_file.h"
#include "base/version.h"
#include "http_client/libcurl.h"
#include "security/tls_context.h"

namespace walrus::http_client {
namespace {

constexpr long kConnectSeconds = 5;
constexpr long kSlowSeconds = 20;
constexpr long kSlowBytesPerSecond = 16 << 10;
constexpr long kMaxIdleSeconds = 15;  // servers and firewalls drop idle connections
constexpr long kTransferBytes = 256 << 10;

struct ResponseBody {
  std::size_t max_bytes;
  std::string bytes = {};
  bool too_long = false;
};

std::size_t add_to_body(const char* data, std::size_t, std::size_t size, void* to) {
  ResponseBody& body = *static_cast<ResponseBody*>(to);
  body.too_long = size > body.max_bytes - body.bytes.size();
  if (body.too_long) return 0;
  body.bytes.append(data, size);
  return size;
}

int is_interrupted(void* client, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const Client*>(client)->interrupted() ? 1 : 0;
}

}  // namespace

/// Runs one request at a time, and keeps its connection for the next.
class Client::Handle {
 public:
  explicit Handle(Client& client) : client_(client), curl_(*libcurl()), easy_(curl_.easy_init()) {
    WALRUS_ASSERT(easy_ != nullptr, "out of memory");
  }
  Handle(const Handle&) = delete;
  ~Handle() { curl_.easy_cleanup(easy_); }

  Result<Response> exchange(const Request& request) {
    const Url& url = client_.url_;
    const std::string target = fmt::format("{}://{}{}{}{}", url.tls ? "https" : "http", url.authority,
                                           request.path.empty() ? "/" : request.path, request.query.empty() ? "" : "?",
                                           query_text(request.query));
    const auto headers = header_list(request.headers);
    ResponseBody body{.max_bytes = request.max_response_bytes};
    std::array<char, CURL_ERROR_SIZE> reason{};
    set_connection_options();
    set(CURLOPT_URL, target.c_str());
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
    set(CURLOPT_TIMEOUT, static_cast<long>(request.timeout.count()));
    set(CURLOPT_HTTPHEADER, headers.get());
    if (request.method == "PUT" || request.method == "POST") {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
      set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    }
    set(CURLOPT_WRITEFUNCTION, &add_to_body);
    set(CURLOPT_WRITEDATA, &body);
    set(CURLOPT_ERRORBUFFER, reason.data());
    const CURLcode code = curl_.easy_perform(easy_);
    long status = 0;
    curl_.easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
    curl_.easy_reset(easy_);
    if (body.too_long) return fail(ErrorCode::kUnavailable, "the response is too long");
    // A server that refuses the request may respond and close before it has read the body.
    if (code == CURLE_OK || (code == CURLE_SEND_ERROR && status >= 300)) {
      return Response{.status = static_cast<unsigned>(status), .body = std::move(body.bytes)};
    }
    return fail(ErrorCode::kUnavailable, explain(code, reason.data()));
  }

 private:
  void set(CURLoption option, auto value) { curl_.easy_setopt(easy_, option, value); }

  std::unique_ptr<curl_slist, void (*)(curl_slist*)> header_list(Fields headers) const {
    // A header with an empty value keeps libcurl from sending its own.
    headers.insert({{"accept", ""}, {"content-type", ""}, {"expect", ""}});
    curl_slist* list = nullptr;
    for (const auto& [name, value] : headers) {
      list = curl_.slist_append(list, fmt::format("{}:{}{}", name, value.empty() ? "" : " ", value).c_str());
    }
    return {list, curl_.slist_free_all};
  }

  void set_connection_options() {
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_PATH_AS_IS, 1L);  // a signature may cover the path
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(CURLOPT_USERAGENT, ("walrus/" + software_version()).c_str());
    set(CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
    set(CURLOPT_LOW_SPEED_TIME, kSlowSeconds);
    set(CURLOPT_LOW_SPEED_LIMIT, kSlowBytesPerSecond);
    set(CURLOPT_MAXAGE_CONN, kMaxIdleSeconds);
    set(CURLOPT_BUFFERSIZE, kTransferBytes);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, &is_interrupted);
    set(CURLOPT_XFERINFODATA, &client_);
    if (client_.route_ == Route::kDirect) {
      set(CURLOPT_PROXY, "");
    } else if (const std::string proxy = environment_value("HTTP_PROXY");
               !client_.url_.tls && !proxy.empty() && std::getenv("http_proxy") == nullptr) {
      set(CURLOPT_PROXY, proxy.c_str());  // Amazon's SDKs read this spelling, and libcurl does not
    }
    if (!client_.authorities_.empty()) {
      curl_blob authorities{client_.authorities_.data(), client_.authorities_.size(), CURL_BLOB_NOCOPY};
      set(CURLOPT_CAINFO_BLOB, &authorities);
      set(CURLOPT_CAPATH, nullptr);
    } else if (const std::string folder = environment_value("SSL_CERT_DIR"); !folder.empty()) {
      set(CURLOPT_CAPATH, folder.c_str());
    }
  }

  std::string explain(CURLcode code, std::string_view reason) const {
    // The URL of a proxy may have a password.
    std::string text = reason.empty() || reason.contains('@') ? curl_.easy_strerror(code) : std::string(reason);
    if (code == CURLE_SSL_CACERT_BADFILE || (code == CURLE_PEER_FAILED_VERIFICATION && !reason.contains("name"))) {
      text += fmt::format("; name the server's CA with {}, or install the public ones (Debian: ca-certificates)",
                          client_.ca_flag_);
    }
    return text;
  }

  Client& client_;
  const Libcurl& curl_;
  CURL* const easy_;
};

Client::Client(Url url, Route route) : url_(std::move(url)), route_(route) {}
Client::~Client() = default;

Result<std::unique_ptr<Client>> Client::open(Url url, const Trust& trust, Route route) {
  WALRUS_TRY(libcurl());
  std::unique_ptr<Client> client(new Client(std::move(url), route));
  if (!client->url_.tls) return client;
  client->ca_flag_ = trust.flag;
  if (!trust.ca_file.empty()) {
    WALRUS_TRY(security::TlsContext::for_client({.ca = trust.ca_file}));  // reports a bad file at once
    WALRUS_ASSIGN(client->authorities_, read_text_file(trust.ca_file));
  } else if (const std::string file = environment_value("SSL_CERT_FILE"); !file.empty()) {
    client->authorities_ = read_text_file(file).value_or("");  // OpenSSL also ignores a missing file
  }
  return client;
}

Result<Response> Client::send(Request request) {
  if (interrupted_) return fail(ErrorCode::kUnavailable, "the program is stopping");
  request.headers["host"] = url_.authority;
  for (const auto& [name, value] : request.headers) {
    if (value.find_first_of("\r\n") != std::string::npos) {
      return fail(ErrorCode::kInvalidArgument, name + " has a line break");
    }
  }
  std::unique_lock lock(mutex_);
  if (idle_.empty()) idle_.push_back(std::make_unique<Handle>(*this));
  std::unique_ptr<Handle> handle = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  auto response = handle->exchange(request);
  lock.lock();
  idle_.push_back(std::move(handle));
  if (!response) return fail(ErrorCode::kUnavailable, url_.authority + ": " + response.error().detail);
  return response;
}

}  // namespace walrus::http_client
