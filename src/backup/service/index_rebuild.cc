#include "backup/service/index_rebuild.h"

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "backup/format/upload_index.h"
#include "backup/service/segment_upload.h"
#include "base/bytes.h"
#include "storage/record_batch.h"

namespace walrus::backup {
namespace {

/// By their first offsets. The folder may still have objects of earlier uploads, which later ones have replaced.
io::Flow<Result<std::map<Offset, DataName>>> newest_objects(object_store::Bucket& bucket,
                                                            const metadata::Upload& upload) {
  WALRUS_CO_ASSIGN(const auto keys, co_await bucket.list(DataName::folder_of(upload)));
  std::map<Offset, DataName> objects;
  for (const std::string& key : keys) {
    const auto name = DataName::parse(key);
    if (!name || name->key() != key || name->number == 0 || name->version > upload.version()) continue;
    if (name->version == upload.version() && name->nonce != upload.nonce()) continue;
    const auto start = co_await bucket.get(key, 0, sizeof(std::uint64_t));  // a batch begins with its offset
    if (!start && !is_damage(start.error())) co_return fail(start.error());
    if (!start || start->size() < sizeof(std::uint64_t)) continue;
    const auto [known, is_first] = objects.try_emplace(Offset(load_big<std::uint64_t>(start->data())), *name);
    if (known->second.version < name->version) known->second = *name;
  }
  co_return objects;
}

}  // namespace

io::Flow<Result<std::string>> rebuild_index(object_store::Bucket& bucket, const metadata::SegmentInfo& segment) {
  const metadata::Upload& upload = *segment.upload;
  WALRUS_CO_ASSIGN(const auto objects, co_await newest_objects(bucket, upload));
  std::vector<Block> blocks;
  for (auto next = objects.find(segment.base); next != objects.end(); next = objects.find(blocks.back().end)) {
    WALRUS_CO_ASSIGN(const SharedBytes object, co_await bucket.get(next->second.key()));
    const std::size_t before = blocks.size();
    for (std::size_t at = 0; at < object.size();) {
      WALRUS_CO_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(object.view().substr(at)));
      add_to_blocks(blocks, next->second, at, header, object.view().substr(at, header.size));
      at += header.size;
    }
    if (blocks.size() == before || blocks.back().end <= next->first) break;
    std::string index = UploadIndex::encode(blocks);
    if (check_extent(Extent::index_of(upload), index)) co_return index;
  }
  co_return fail(ErrorCode::kCorrupt, "the objects do not match the index");
}

}  // namespace walrus::backup
