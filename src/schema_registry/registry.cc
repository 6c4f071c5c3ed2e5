#include "schema_registry/registry.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "base/limits.h"
#include "base/text_file.h"
#include "http_client/client.h"
#include "security/base64.h"

namespace walrus::schema_registry {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kMaxReferences = 100;
constexpr std::size_t kMaxSchemaBytes = 4 * limits::kMiB;  // with its references
constexpr auto kRequestTimeout = std::chrono::seconds(5);
constexpr auto kSchemaTimeout = std::chrono::seconds(10);

std::unexpected<Error> registry_error(std::string_view what) {
  return fail(ErrorCode::kUnavailable, fmt::format("the schema registry {}", what));
}

std::string text_in(const Json& object, const char* name, const char* otherwise = "") {
  return object.contains(name) && object.at(name).is_string() ? object.at(name).get<std::string>() : otherwise;
}

/// The requests for one schema.
class Download {
 public:
  Download(http_client::Client& client, http_client::Fields headers) : client_(client), headers_(std::move(headers)) {}

  Result<Json> get(const std::string& path) {
    if (std::chrono::steady_clock::now() > deadline_) return registry_error("is too slow");
    const auto response = client_.send({.method = "GET",
                                        .path = client_.url().path + path,
                                        .headers = headers_,
                                        .max_response_bytes = bytes_left_,
                                        .timeout = kRequestTimeout});
    if (!response) return registry_error("cannot be read: " + response.error().detail);
    bytes_left_ -= std::min(bytes_left_, response->body.size());
    Json json = Json::parse(response->body, nullptr, false);
    if (response->status == 404 && json.contains("error_code") && json.at("error_code") != 404) {
      return fail(ErrorCode::kNotFound, "the schema registry has no " + path.substr(1));
    }
    if (response->status == 401 || response->status == 403) {
      return registry_error("refuses the login of --schema-registry-user-file, or needs one");
    }
    if (response->status == 200 && json.contains("schema") && json.at("schema").is_string()) return json;
    return registry_error(fmt::format("answers {} with status {} and no schema. Is its URL that of Confluent's API?",
                                      client_.url().path + path, response->status));
  }

  Status add_references(const Json& schema, Json& to) {
    if (!schema.contains("references")) return {};
    for (const Json& reference : schema.at("references")) {
      const std::string name = text_in(reference, "name");
      if (!seen_.insert(name).second) continue;
      if (seen_.size() > kMaxReferences) {
        return registry_error(fmt::format("names more than {} references", kMaxReferences));
      }
      const bool has_version = reference.contains("version") && reference.at("version").is_number_unsigned();
      WALRUS_ASSIGN(const Json found,
                    get(fmt::format("/subjects/{}/versions/{}", http_client::url_encoded(text_in(reference, "subject")),
                                    has_version ? reference.at("version").dump() : "latest")));
      WALRUS_TRY(add_references(found, to));
      to.push_back({{"name", name}, {"schema", found.at("schema")}});
    }
    return {};
  }

 private:
  http_client::Client& client_;
  const http_client::Fields headers_;
  const std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + kSchemaTimeout;
  std::size_t bytes_left_ = kMaxSchemaBytes;
  std::set<std::string> seen_;
};

}  // namespace

Status check_url(const std::string& url) {
  WALRUS_TRY(http_client::Url::parse(url));
  return {};
}

Registry::Registry(std::unique_ptr<http_client::Client> client, std::string user_file)
    : client_(std::move(client)), user_file_(std::move(user_file)) {}

Registry::~Registry() = default;

Result<std::unique_ptr<Registry>> Registry::open(const Settings& settings) {
  WALRUS_ASSIGN(http_client::Url url, http_client::Url::parse(settings.url));
  WALRUS_ASSIGN(auto client, http_client::Client::open(std::move(url), {settings.ca_file, "--schema-registry-ca"},
                                                       http_client::Client::Route::kByEnvironment));
  return std::unique_ptr<Registry>(new Registry(std::move(client), settings.user_file));
}

void Registry::interrupt() { client_->interrupt(); }

Result<std::string> Registry::schema(std::uint32_t id) {
  http_client::Fields headers{{"accept", "application/vnd.schemaregistry.v1+json, application/json"}};
  if (!user_file_.empty()) {
    WALRUS_ASSIGN(const std::string login, read_text_file(user_file_));
    headers["authorization"] = "Basic " + security::to_base64(login.substr(0, login.find_first_of("\r\n")));
  }
  Download download(*client_, std::move(headers));
  WALRUS_ASSIGN(const Json found, download.get(fmt::format("/schemas/ids/{}", id)));
  Json references = Json::array();
  WALRUS_TRY(download.add_references(found, references));
  const Json schema{{"id", id},
                    {"type", text_in(found, "schemaType", "AVRO")},
                    {"schema", found.at("schema")},
                    {"references", std::move(references)}};
  return schema.dump();
}

}  // namespace walrus::schema_registry
