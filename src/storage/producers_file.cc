#include "storage/producers_file.h"

#include <cstdint>
#include <utility>

#include "base/limits.h"
#include "storage/layout.h"
#include "storage/volume.h"

namespace walrus::storage {
namespace {

/// Several times the size of a snapshot with limits::kMaxKafkaProducers producers.
constexpr std::uint64_t kMaxProducersFileBytes = 64 * limits::kMiB;

/// Opens or creates the file, and cuts what it has beyond `bytes`.
Result<FileCache::FilePtr> open_for_overwrite(SegmentContext& context, const std::string& directory,
                                              const std::string& path, std::uint64_t bytes) {
  const auto has_space = [&](Space needed) -> Status {
    if (const auto& volume = context.options.volume) WALRUS_TRY(volume->left_after(needed, SpaceUse::kFailover));
    return {};
  };
  auto file = context.files.open(path);
  if (!file && file.error().code == ErrorCode::kNotFound) {
    WALRUS_TRY(has_space({.bytes = bytes, .inodes = 2}));
    file = context.files.open_or_create(directory, path);
  }
  if (!file) return file;
  context.files.forget(path);
  WALRUS_ASSIGN(const std::uint64_t size, (*file)->size());
  if (size < bytes) WALRUS_TRY(has_space({.bytes = bytes - size, .inodes = 0}));
  if (size > bytes) WALRUS_TRY((*file)->truncate(bytes));
  return file;
}

}  // namespace

Result<std::string> read_producers_file(SegmentContext& context, PartitionId partition, std::size_t slot) {
  WALRUS_ASSIGN(const auto file, context.disk.open(layout::producers(context.directory, partition, slot), {}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, file->size());
  if (size > kMaxProducersFileBytes) return fail(ErrorCode::kCorrupt, "the file is too large");
  std::string bytes(size, '\0');
  WALRUS_ASSIGN(const std::size_t read, file->read(0, bytes.data(), bytes.size()));
  bytes.resize(read);
  return bytes;
}

void write_producers_file(const std::shared_ptr<SegmentContext>& context, PartitionId partition, std::size_t slot,
                          SharedBytes bytes, io::Done done) {
  const std::string directory = layout::topic_directory(context->directory, partition);
  const auto file =
      open_for_overwrite(*context, directory, layout::producers(context->directory, partition, slot), bytes.size());
  if (!file) return done(fail(file.error()));
  auto on_synced = [context, file = *file, directory, done = std::move(done)](Status synced) mutable {
    if (context->gone) return;
    if (!synced) return done(std::move(synced));
    context->files.sync_names_in(directory, context->queue, io::DiskClass::kFlush, std::move(done));
  };
  const std::string_view content = bytes.view();
  (*file)->async_write(
      0, content,
      [context, file = *file, bytes = std::move(bytes), on_synced = std::move(on_synced)](Status written) mutable {
        if (context->gone || !written) return on_synced(std::move(written));
        context->queue.sync(io::DiskClass::kFlush, *file, io::DiskCost::of_transfer(bytes.size()),
                            std::move(on_synced));
      });
}

Status remove_producers_file(SegmentContext& context, PartitionId partition, std::size_t slot) {
  WALRUS_TRY(context.disk.remove(layout::producers(context.directory, partition, slot)));
  return context.disk.sync_directory(layout::topic_directory(context.directory, partition));
}

}  // namespace walrus::storage
