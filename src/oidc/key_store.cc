#include "oidc/key_store.h"

#include <utility>

#include "base/checksummed_text.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/state_files.h"
#include "oidc/json.h"

namespace walrus::oidc {
namespace {

/// Any client can cause a read of the keys. Unchanged keys are written no more often than this.
constexpr std::chrono::minutes kRewritePause{10};

}  // namespace

std::string encode_stored_keys(const Settings& settings, const std::string& key_set, std::int64_t now_ms) {
  const Json json = {
      {"issuer", settings.issuer}, {"keys_url", settings.keys_url}, {"read_ms", now_ms}, {"key_set", key_set}};
  return with_leading_checksum(json.dump(-1, ' ', false, Json::error_handler_t::replace));
}

Result<StoredKeys> decode_stored_keys(const Settings& settings, std::string_view file, std::int64_t now_ms) {
  const Json json = parse_json(without_leading_checksum(file).value_or(""));
  const Json& read_ms = member(json, "read_ms");
  if (!read_ms.is_number_unsigned()) return fail(ErrorCode::kCorrupt, "it is damaged");
  if (string_member(json, "issuer") != settings.issuer || string_member(json, "keys_url") != settings.keys_url) {
    return fail(ErrorCode::kRefused, "its keys are of another issuer or URL");
  }
  if (std::cmp_greater(read_ms.get<std::uint64_t>(), now_ms + limits::kOidcClockSkew / std::chrono::milliseconds(1))) {
    return fail(ErrorCode::kRefused, "its time is ahead of the node's clock");
  }
  const std::chrono::milliseconds age(now_ms - read_ms.get<std::int64_t>());
  if (age >= limits::kOidcKeysLife) return fail(ErrorCode::kRefused, "its keys are too old");
  WALRUS_ASSIGN(KeySet keys, KeySet::parse(string_member(json, "key_set")));
  return StoredKeys{.keys = std::move(keys), .age = age};
}

KeyStore::KeyStore(const Settings& settings, io::Disk& disk, const std::string& directory)
    : settings_(settings),
      disk_(disk),
      path_(state_path(directory, settings.name.empty() ? StateFile::kOidcKeys : StateFile::kNamedOidcKeys,
                       settings.name)) {}

std::optional<StoredKeys> KeyStore::load(std::int64_t now_ms) const {
  if (!settings_.keys_file.empty()) return std::nullopt;
  const Result<std::string> file = disk_.read_file(path_);
  Result<StoredKeys> stored = file ? decode_stored_keys(settings_, *file, now_ms) : fail(file.error());
  if (stored) return *std::move(stored);
  if (stored.error().code != ErrorCode::kNotFound) log::warn("{} is not used: {}", path_, stored.error().detail);
  return std::nullopt;
}

void KeyStore::save(const std::string& key_set, std::int64_t now_ms) {
  const bool is_recent = std::chrono::abs(std::chrono::milliseconds(now_ms - saved_ms_)) < kRewritePause;
  if (!settings_.keys_file.empty() || (key_set == saved_ && is_recent)) return;
  saved_ = key_set;
  saved_ms_ = now_ms;
  const Status written = disk_.replace_file(path_, encode_stored_keys(settings_, key_set, now_ms));
  if (written) return;
  // The old file may have a key that the provider has withdrawn.
  const Status removed = disk_.remove(path_);
  const bool is_gone = removed || removed.error().code == ErrorCode::kNotFound;
  log::warn("the keys of {} cannot be stored, so a restart finds {}: {}", settings_.issuer,
            is_gone ? "none" : "older ones", written.error().message());
}

}  // namespace walrus::oidc
