// Feeds any bytes to each parser of what is read from a bucket, its server, a source of keys, or an export.
#include <cstdint>
#include <string_view>

#include "backup/format/restore.h"
#include "backup/format/upload_index.h"
#include "base/assert.h"
#include "cli/json_lines.h"
#include "object_store/open.h"
#include "object_store/refusal.h"
#include "object_store/s3.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto page = object_store::parse_listing(bytes, "p/")) WALRUS_ASSERT(page->keys.size() < size);
  if (const auto keys = object_store::parse_keys(bytes)) WALRUS_ASSERT(!keys->id.empty() && !keys->secret.empty());
  if (const auto keys = object_store::parse_keys(bytes, "backup")) WALRUS_ASSERT(!keys->id.empty());
  WALRUS_ASSERT(!object_store::read_refusal({403, std::string(bytes)}, {"hunter2"}).text.contains("hunter2"));
  if (const auto url = http_client::Url::parse(bytes)) WALRUS_ASSERT(!url->authority.contains('@'));
  if (const auto location = object_store::canonical_location(std::string(bytes)))
    WALRUS_ASSERT(!location->ends_with('/'));
  if (const auto name = backup::DataName::parse(bytes)) WALRUS_ASSERT(bytes.starts_with(name->folder()));
  if (const auto name = backup::CheckpointName::parse(bytes)) WALRUS_ASSERT(name->key() == bytes);
  if (const auto name = backup::ClaimName::parse(bytes)) WALRUS_ASSERT(bytes.starts_with(name->key()));
  if (const auto note = backup::DamageNote::parse(bytes)) WALRUS_ASSERT(note->key() == bytes);
  const backup::Catalog catalog{{1, backup::parse_marker(bytes)}};
  WALRUS_ASSERT(!backup::includes(catalog, 1, {.timeline = 2, .version = 1}) || catalog.at(1).shared > 0U);
  if (const auto record = cli::parse_exported_line(bytes)) WALRUS_ASSERT(record->value.value_or("").size() < size);

  const SharedBytes shared = SharedBytes::copy_of(bytes);
  const backup::UploadIndex index(shared);
  WALRUS_ASSERT(index.find(Offset(1)) <= index.size() && !index.keys({}).empty());
  if (const auto batches = backup::batches_in(shared, Offset(1), Offset(100), size)) WALRUS_ASSERT(!batches->empty());

  // Also without the checksum, which no mutation would pass.
  auto checkpoint = backup::decode_checkpoint(bytes);
  if (!checkpoint) {
    checkpoint = metadata::StoredCheckpoint();
    if (!checkpoint->ParseFromArray(data, static_cast<int>(size))) return 0;
  }
  const auto state = backup::restored_cluster(*checkpoint, {.node = NodeId(1), .disk_id = Uuid(1, 1)});
  WALRUS_ASSERT(!state || state->nodes_size() == 1);
  return 0;
}
