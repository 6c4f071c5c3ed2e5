#include "storage/wal/wal_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <set>

#include "base/assert.h"
#include "io/stored_file.h"
#include "storage/layout.h"

namespace walrus::storage::wal {
namespace {

/// A window that moves forward over a file, so that a 64 MiB file is read in large pieces but is never all in memory.
class Window {
 public:
  Window(std::unique_ptr<io::File> file, std::uint64_t size) : file_(std::move(file)), size_(size) {}

  /// Up to `size` bytes at `position`; fewer at the end of the file.
  Result<std::string_view> at(std::uint64_t position, std::size_t size) {
    if (position < start_ || position + size > start_ + bytes_.size()) {
      const std::uint64_t left = size_ - std::min(position, size_);
      bytes_.resize(static_cast<std::size_t>(std::min<std::uint64_t>(std::max(size, kChunkBytes), left)));
      start_ = position;
      const auto read = file_->read(position, bytes_.data(), bytes_.size());
      if (read) bytes_.resize(*read);
      if (!read) WALRUS_TRY(read_block_by_block());
    }
    return std::string_view(bytes_).substr(position - start_, size);
  }

  /// A block in this range, which at() has returned, could not be read.
  bool has_bad_block(std::uint64_t position, std::uint64_t size) const {
    const auto next = bad_blocks_.lower_bound(position);
    return next != bad_blocks_.end() && *next < position + size;
  }

 private:
  /// A bad block reads as zeros.
  Status read_block_by_block() {
    for (std::size_t at = 0; at < bytes_.size(); at += kBlockBytes) {
      const std::size_t size = std::min(kBlockBytes, bytes_.size() - at);
      const auto read = file_->read(start_ + at, bytes_.data() + at, size);
      if (read) continue;
      bad_blocks_.insert(start_ + at);
      if (read.error().code != ErrorCode::kIo || bad_blocks_.size() > kMaxBadBlocks) return fail(read.error());
      std::fill_n(bytes_.data() + at, size, '\0');
    }
    return {};
  }

  static constexpr std::size_t kChunkBytes = 1 * limits::kMiB;
  /// With more bad blocks the whole disk counts as failing. It may recover, so the read fails and no data is given up.
  static constexpr std::size_t kMaxBadBlocks = 64;
  std::set<std::uint64_t> bad_blocks_;
  std::unique_ptr<io::File> file_;
  const std::uint64_t size_;
  std::string bytes_;
  std::uint64_t start_ = 0;
};

struct OpenSlot {
  Survey::File file;
  std::unique_ptr<Window> window;
  std::uint64_t id = 0;                    // the number in its name
  std::vector<std::uint64_t> unreadable;   // positions where a bad block may hide the start of a group
  std::optional<GroupLocation> cut_group;  // a group that extends past the end of the file
  std::uint64_t first_file = 0;            // file number of its first group; 0 if that is damaged or missing
  bool stale = false;                      // begins with a group that the checkpoint says is not needed
};

bool belongs(const GroupHeader& header, const Checkpoint& checkpoint) {
  return (checkpoint.log_id == 0 || header.log_id == checkpoint.log_id) && header.file >= checkpoint.first_file;
}

/// The undamaged group at `position`, if there is one, of this use of the file or a later use. Past position 0, only
/// headers that belong to this WAL count: a client's records could imitate a header in each block, each with a group
/// that reaches to the end of the file.
Result<std::optional<GroupHeader>> group_at(OpenSlot& slot, std::uint64_t position, const Checkpoint& checkpoint) {
  WALRUS_ASSIGN(const std::string_view block, slot.window->at(position, kBlockBytes));
  const auto header = peek_group(block);
  if (slot.window->has_bad_block(position, kBlockBytes)) slot.unreadable.push_back(position);
  if (!header || header->file < slot.file.number) return std::nullopt;
  if (position > 0 && !belongs(*header, checkpoint)) return std::nullopt;
  if (header->size() > slot.file.size - position) {
    if (!slot.cut_group && belongs(*header, checkpoint)) slot.cut_group = {.header = *header, .position = position};
    return std::nullopt;
  }
  WALRUS_ASSIGN(const std::string_view bytes, slot.window->at(position, header->size()));
  if (group_is_whole(*header, bytes)) return header;
  if (slot.window->has_bad_block(position, header->size())) slot.unreadable.push_back(position);
  return std::nullopt;
}

Result<std::vector<OpenSlot>> open_slots(io::Disk& disk, const std::string& directory, const Checkpoint& checkpoint) {
  std::vector<OpenSlot> slots;
  const auto names = disk.list(directory);
  if (!names && names.error().code == ErrorCode::kNotFound) return slots;
  if (!names) return fail(names.error());
  for (const std::string& name : *names) {
    const auto id = layout::parse_slot(name);
    if (!id) continue;
    OpenSlot slot;
    slot.id = *id;
    slot.file.path = directory + "/" + name;
    WALRUS_ASSIGN(auto file, disk.open(slot.file.path, {.mode = io::OpenOptions::Mode::kRead}, nullptr));
    WALRUS_ASSIGN(slot.file.size, file->size());
    slot.window = std::make_unique<Window>(std::move(file), slot.file.size);
    WALRUS_ASSIGN(const auto header, group_at(slot, 0, checkpoint));
    if (header && belongs(*header, checkpoint)) slot.first_file = header->file;
    slot.stale = header && slot.first_file == 0;
    slots.push_back(std::move(slot));
  }
  return slots;
}

/// The undamaged groups of the latest use of the file.
Result<std::vector<GroupLocation>> survey_slot(OpenSlot& slot, const Checkpoint& checkpoint) {
  std::vector<GroupLocation> groups;
  for (std::uint64_t position = 0; position + kBlockBytes <= slot.file.size;) {
    WALRUS_ASSIGN(const auto header, group_at(slot, position, checkpoint));
    std::uint64_t step = kBlockBytes;
    if (header && belongs(*header, checkpoint)) {
      if (header->file > slot.file.number) groups.clear();
      slot.file.number = header->file;
      groups.push_back({*header, 0, position});
      step = header->size();
    }
    position += step;
  }
  return groups;
}

/// If the checkpoint is lost, the witness's copy is used without its log id: an older version may have opened the WAL
/// since.
Result<Checkpoint> read_checkpoint(io::Disk& disk, const std::string& directory, const std::optional<Witness>& witness,
                                   std::vector<std::string>& damage) {
  const std::string path = layout::wal_checkpoint(directory);
  const auto bytes = io::read_stored_file(disk, path);
  Result<Checkpoint> checkpoint = bytes ? decode_checkpoint(*bytes) : fail(bytes.error());
  if (checkpoint) return checkpoint;
  const bool is_missing = checkpoint.error().code == ErrorCode::kNotFound;
  if (is_missing && !witness) return Checkpoint{};
  if (!is_missing && checkpoint.error().code != ErrorCode::kCorrupt) return checkpoint;
  damage.push_back(fmt::format(
      "{}: {}; {}", path, is_missing ? "it is missing" : checkpoint.error().message(),
      witness ? "its copy in the witness counts" : "every group in the directory counts as part of this log"));
  Checkpoint copy = witness ? witness->checkpoint : Checkpoint{.first_file = 0, .first_group = 0};
  copy.log_id = 0;
  return copy;
}

void add_unreadable_holes(const OpenSlot& slot, std::uint64_t number, std::vector<Survey::Hole>& holes) {
  for (const std::uint64_t position : slot.unreadable) {
    holes.push_back({number, position, position + 1, slot.file.path, "the disk cannot read it"});
  }
}

/// Compares a file that the witness names with what the directory has.
void add_holes_of(const Witness::File& named, const std::vector<OpenSlot>& slots, const std::string& directory,
                  std::vector<Survey::Hole>& holes) {
  const auto slot = std::ranges::find(slots, named.slot, &OpenSlot::id);
  if (slot == slots.end()) {
    holes.push_back({named.number, 0, UINT64_MAX, layout::wal_slot(directory, named.slot), "the file is missing"});
    return;
  }
  if (slot->file.number == 0) add_unreadable_holes(*slot, named.number, holes);
  if (slot->file.size >= named.bytes) return;
  const bool cuts_a_group = slot->cut_group && slot->cut_group->header.file == named.number;
  const std::uint64_t from = cuts_a_group ? slot->cut_group->position : slot->file.size / kBlockBytes * kBlockBytes;
  holes.push_back({named.number, from, named.bytes, slot->file.path,
                   fmt::format("the file has {} bytes, and had {}", slot->file.size, named.bytes)});
}

Result<Survey> survey_from(io::Disk& disk, const std::string& directory, const Checkpoint& checkpoint,
                           const std::optional<Witness>& witness) {
  Survey result;
  result.checkpoint = checkpoint;
  result.witness = witness;
  WALRUS_ASSIGN(auto slots, open_slots(disk, directory, result.checkpoint));
  // Newest files first: they tell which older files are no longer needed. Files with an unknown number precede them.
  std::ranges::sort(slots, [](const OpenSlot& a, const OpenSlot& b) {
    const auto rank = [](const OpenSlot& slot) {
      return slot.first_file == 0 ? std::numeric_limits<std::uint64_t>::max() : slot.first_file;
    };
    return rank(a) > rank(b);
  });
  std::uint64_t first_live = result.checkpoint.first_file;
  for (OpenSlot& slot : slots) {
    if (slot.stale || (slot.first_file != 0 && slot.first_file < first_live)) continue;
    WALRUS_ASSIGN(auto groups, survey_slot(slot, result.checkpoint));
    for (GroupLocation& location : groups) {
      location.file_index = result.files.size();
      first_live = std::max(first_live, location.header.first_live_file);
      result.groups.push_back(location);
    }
    slot.window.reset();
    result.files.push_back(slot.file);
    if (slot.file.number != 0) add_unreadable_holes(slot, slot.file.number, result.holes);
  }
  if (witness && witness->describes(checkpoint)) {
    for (const Witness::File& named : witness->files) add_holes_of(named, slots, directory, result.holes);
  }
  std::erase_if(result.holes, [&](const Survey::Hole& hole) { return hole.file < first_live; });
  std::erase_if(result.groups, [&](const GroupLocation& location) { return location.header.file < first_live; });
  std::ranges::sort(result.groups, [](const GroupLocation& a, const GroupLocation& b) {
    return std::pair(a.header.file, a.position) < std::pair(b.header.file, b.position);
  });
  return result;
}

/// Whether the checkpoint may predate the start that wrote the witness: none of the groups that it covers is newer.
bool may_be_older_than(const Witness& witness, const Survey& found) {
  const auto is_newer = [&](const GroupLocation& group) {
    return group.header.group >= witness.checkpoint.first_group;
  };
  return !witness.describes(found.checkpoint) && found.checkpoint.first_group <= witness.checkpoint.first_group &&
         std::ranges::none_of(found.groups, is_newer);
}

}  // namespace

Result<Survey> survey(io::Disk& disk, const std::string& directory, const std::optional<Witness>& witness) {
  std::vector<std::string> damage;
  WALRUS_ASSIGN(const Checkpoint checkpoint, read_checkpoint(disk, directory, witness, damage));
  WALRUS_ASSIGN(Survey found, survey_from(disk, directory, checkpoint, witness));
  found.damage = std::move(damage);
  if (!witness || !may_be_older_than(*witness, found)) return found;
  // A start writes its checkpoint before its witness, so an equal checkpoint with another log id may be the newer one.
  WALRUS_ASSIGN(Survey witnessed, survey_from(disk, directory, witness->checkpoint, witness));
  if (checkpoint.first_group == witness->checkpoint.first_group && witnessed.groups.empty()) return found;
  witnessed.damage.push_back(layout::wal_checkpoint(directory) + ": it is outdated; its copy in the witness counts");
  return witnessed;
}

Result<Survey> survey_shard(io::Disk& disk, const std::string& node, std::uint64_t shard) {
  const auto witness = read_witness(disk, node, shard);
  if (!witness && witness.error().code != ErrorCode::kCorrupt) return fail(witness.error());
  WALRUS_ASSIGN(Survey found, survey(disk, layout::wal_directory(node, shard), witness.value_or(std::nullopt)));
  if (!witness) found.damage.push_back(witness.error().detail + "; the log counts as it is");
  return found;
}

Status replay(io::Disk& disk, const Survey& survey, const Plan& plan, const EntrySink& sink) {
  std::unique_ptr<Window> window;
  std::size_t open_index = 0;
  for (const GroupLocation& location : plan.replay) {
    const std::string& path = survey.files[location.file_index].path;
    if (!window || location.file_index != open_index) {
      WALRUS_ASSIGN(auto file, disk.open(path, {.mode = io::OpenOptions::Mode::kRead}, nullptr));
      window = std::make_unique<Window>(std::move(file), survey.files[location.file_index].size);
      open_index = location.file_index;
    }
    WALRUS_ASSIGN(const std::string_view bytes, window->at(location.position, location.header.size()));
    if (!group_is_whole(location.header, bytes)) {
      return fail(ErrorCode::kIo, fmt::format("{} at {}: two reads gave different bytes", path, location.position));
    }
    EntryReader reader(location.header, bytes);
    while (true) {
      WALRUS_ASSIGN(const auto entry, reader.next());
      if (!entry) break;
      WALRUS_TRY(sink(*entry));
    }
  }
  return {};
}

Status expect_empty(io::Disk& disk, const std::string& directory, const Checkpoint& checkpoint) {
  WALRUS_ASSIGN(const auto slots, open_slots(disk, directory, checkpoint));
  for (const OpenSlot& slot : slots) {
    if (slot.first_file != 0) {
      return fail(ErrorCode::kConflict, slot.file.path + ": holds entries that recovery has not replayed");
    }
  }
  return {};
}

}  // namespace walrus::storage::wal
