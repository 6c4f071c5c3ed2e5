#include "backup/service/shared_object.h"

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/crc32c.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kSharedObjectBytes = 4 * kBlockBytes;
constexpr int kUploadsPerObject = 1'000;  // few enough to fit into one command

}  // namespace

bool SharedObject::full() const {
  return bytes_.size() >= kSharedObjectBytes || uploads_.uploads_size() >= kUploadsPerObject;
}

std::string SharedObject::add(Tail tail) {
  tail.blocks.back().position = static_cast<std::uint32_t>(bytes_.size());
  bytes_ += tail.bytes;
  std::string index = UploadIndex::encode(tail.blocks);
  tail.upload.mutable_shared()->set_index_position(static_cast<std::uint32_t>(bytes_.size()));
  tail.upload.set_index_bytes(static_cast<std::uint32_t>(index.size()));
  tail.upload.set_index_crc(crc32c(index));
  bytes_ += index;
  bytes_ += tail.producers;
  *uploads_.add_uploads() = std::move(tail.upload);
  return index;
}

io::Flow<Status> SharedObject::write(const Context& context) {
  code_probe<"several uploads share an object">(uploads_.uploads_size() > 1);
  // All uploads in the object count as begun when the first one began.
  const metadata::Upload first = *std::ranges::min_element(uploads(), {}, &metadata::Upload::version);
  const std::uint64_t nonce = metadata::unique_random(context.loop);
  for (metadata::Upload& upload : *uploads_.mutable_uploads()) {
    upload.set_timeline(first.timeline());
    upload.set_version(first.version());
    upload.set_nonce(nonce);
  }
  const std::size_t size = bytes_.size();
  WALRUS_CO_TRY(co_await context.bucket.put(DataName::index_of(uploads()[0]).key(), std::move(bytes_)));
  context.counters.uploaded_bytes += size;
  metadata::ChangeBackup change;
  *change.mutable_shared_uploads() = uploads_;
  WALRUS_CO_TRY(co_await context.propose(std::move(change)));
  co_return Status();
}

}  // namespace walrus::backup
