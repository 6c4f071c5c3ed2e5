#include "cli/decode/registry_decoder.h"

#include <fmt/core.h>

#include "base/bytes.h"
#include "cli/api.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kSchemaPrefixBytes = 5;
constexpr std::size_t kMaxKnownSchemas = 1'000;
/// Other bytes may begin with a zero, too, such as a number as a key.
constexpr std::size_t kMaxMissingSchemas = 100;
constexpr auto kSchemaRetry = std::chrono::seconds(30);
constexpr auto kRegistryTime = std::chrono::seconds(20);

}  // namespace

Result<std::string> RegistryDecoder::download(std::uint32_t id) {
  if (settings_.url.empty()) {
    const auto found =
        call_api(connection_, "GET", api_path({"topics", topic_, "schemas", std::to_string(id)}), {}, kRegistryTime);
    if (found) return json_line(*found);
    if (found.error().text.ends_with("--schema-registry-url")) {
      return fail(ErrorCode::kUnsupported, "no registry is known: give --schema-registry-url, here or to the nodes");
    }
    return fail(is_not_found(found.error()) ? ErrorCode::kNotFound : ErrorCode::kUnavailable, found.error().text);
  }
  if (!registry_) {
    WALRUS_ASSIGN(registry_, schema_registry::Registry::open(settings_));
  }
  return registry_->schema(id);
}

Result<Decode> RegistryDecoder::read_schema(std::uint32_t id) {
  WALRUS_ASSIGN(const std::string text, download(id));
  const OrderedJson json = OrderedJson::parse(text);
  Schema schema{.type = json.at("type"), .texts = {}};
  for (const OrderedJson& reference : json.at("references")) {
    schema.texts.push_back({reference.at("name"), reference.at("schema")});
  }
  schema.texts.push_back({"", json.at("schema")});
  return decoder_of(schema);
}

Result<std::optional<std::string>> RegistryDecoder::decode(std::string_view bytes) {
  if (bytes.size() < kSchemaPrefixBytes || bytes.front() != 0) return std::nullopt;
  const auto id = load_big<std::uint32_t>(bytes.data() + 1);
  const auto now = std::chrono::steady_clock::now();
  if (!known_.contains(id) || !known_.at(id).decode) {
    misses_ -= std::erase_if(
        known_, [now](const auto& one) { return !one.second.decode && now - one.second.read_at > kSchemaRetry; });
  }
  if (!known_.contains(id)) {
    if (misses_ >= kMaxMissingSchemas) return fail(ErrorCode::kNotFound, "the registry lacks too many of the ids");
    if (known_.size() >= kMaxKnownSchemas) {
      std::erase_if(known_, [](const auto& one) { return one.second.decode.has_value(); });
    }
    Result<Decode> read = read_schema(id);
    misses_ += read ? 0 : 1;
    known_.emplace(id, Known{std::move(read), std::chrono::steady_clock::now()});
  }
  const Result<Decode>& decoder = known_.at(id).decode;
  const Result<std::string> json = decoder ? (*decoder)(bytes.substr(kSchemaPrefixBytes)) : fail(decoder.error());
  if (json) return *json;
  return fail(json.error().code, fmt::format("schema {}: {}", id, json.error().detail));
}

}  // namespace walrus::cli
