#include "storage/segment/index_mending.h"

#include "storage/volume.h"

namespace walrus::storage {

Result<std::string> IndexMending::read_from_disk() {
  io::Disk& disk = segment_.context_->disk;
  WALRUS_ASSIGN(const auto file, disk.open(segment_.index_path_, {}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, file->size());
  file->drop_cached(0, size);
  return disk.read_file(segment_.index_path_);
}

/// Only removes a damaged file: the entries are in memory, and the next sync writes them to a new file.
Status IndexMending::mend_unfinished() {
  const auto bytes = read_from_disk();
  if (!bytes && !is_fault_of_file(bytes.error())) return {};
  if (bytes && segment_.index_.find_damage(*bytes).empty()) return {};
  segment_.context_->files.forget(segment_.index_path_);
  segment_.index_saved_ = 0;
  return segment_.context_->disk.remove(segment_.index_path_);
}

Result<std::string> IndexMending::mend_complete(const SegmentIndex& rebuilt) {
  SegmentContext& context = *segment_.context_;
  // `rebuilt` is of the file that has the name now. An open handle may be of a file that an operator has replaced.
  context.files.forget(segment_.data_path_);
  const auto bytes = read_from_disk();
  std::string damage;
  if (bytes) {
    damage = rebuilt.find_damage(*bytes);
    if (damage.empty() && SegmentIndex(rebuilt).decode(*bytes)) return {};
  } else if (is_fault_of_file(bytes.error())) {
    damage = bytes.error().message();
  } else if (bytes.error().code != ErrorCode::kNotFound) {
    return fail(bytes.error());
  }
  // A missing file or footer is no damage: on a full disk they are not written.
  const OffsetPosition& end = segment_.written_;
  const std::string whole =
      rebuilt.encode_header() + rebuilt.encode_entries(0, rebuilt.entries().size()) +
      rebuilt.encode_footer({end.offset, end.position, rebuilt.max_timestamp_ms(), rebuilt.hash()});
  if (const auto& volume = context.options.volume) {
    WALRUS_TRY(volume->left_after({whole.size(), 1}, SpaceUse::kFailover));
  }
  context.files.forget(segment_.index_path_);
  segment_.index_saved_ = 0;
  WALRUS_ASSIGN(const auto file,
                context.disk.open(segment_.index_path_, {.mode = io::OpenOptions::Mode::kCreate}, nullptr));
  WALRUS_TRY(file->truncate(0));
  WALRUS_TRY(file->write(0, whole));
  WALRUS_TRY(file->sync());
  (void)segment_.index_.decode(whole);
  segment_.index_loaded_ = segment_.index_complete_ = true;
  segment_.note_index();
  ++segment_.content_id_;
  return damage.empty() ? damage : segment_.index_path_ + ": " + damage;
}

}  // namespace walrus::storage
