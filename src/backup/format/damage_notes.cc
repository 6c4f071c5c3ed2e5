#include "backup/format/damage_notes.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "backup/format/catalog.h"
#include "backup/format/upload_index.h"

namespace walrus::backup {
namespace {

/// The checkpoints that need an object are adjacent: from its upload to the one that replaces it.
class DamageSearch {
 public:
  DamageSearch(object_store::Bucket& bucket, std::vector<CheckpointName> checkpoints, std::vector<DamageNote> notes)
      : bucket_(bucket), checkpoints_(std::move(checkpoints)), notes_(std::move(notes)) {}

  io::Flow<Result<std::set<std::uint64_t>>> run() {
    for (std::size_t note = 0; note < notes_.size(); ++note) WALRUS_CO_TRY(co_await search(note));
    co_return damaged_;
  }

 private:
  io::Flow<Status> search(std::size_t note) {
    if (notes_[note].partition == kNoteOfCheckpoint) {
      damaged_.insert(notes_[note].first);
      co_return Status();
    }
    const auto later = std::ranges::upper_bound(checkpoints_, notes_[note].first, {}, &CheckpointName::version);
    const auto first = static_cast<std::size_t>(later - checkpoints_.begin());
    // The checkpoints that were in flight during the upload may have it or not.
    if (first > 0) WALRUS_CO_TRY(co_await needs(first - 1, note));
    if (first < checkpoints_.size()) WALRUS_CO_TRY(co_await needs(first, note));
    std::size_t low = first + 1;
    for (std::size_t high = checkpoints_.size(); low < high;) {
      const std::size_t middle = low + ((high - low) / 2);
      WALRUS_CO_ASSIGN(const bool is_needed, co_await needs(middle, note));
      if (is_needed) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    for (std::size_t i = first + 1; i < low; ++i) damaged_.insert(checkpoints_[i].version);
    co_return Status();
  }

  io::Flow<Result<bool>> needs(std::size_t checkpoint, std::size_t note) {
    if (!read_.contains(checkpoint)) {
      const auto content = co_await read_checkpoint(bucket_, checkpoints_[checkpoint]);
      if (!content && !is_damage(content.error())) co_return fail(content.error());
      read_[checkpoint] = content ? needs_noted_objects(content->state(), notes_) : std::vector<bool>(notes_.size());
    }
    const bool is_needed = read_[checkpoint][note];
    if (is_needed) damaged_.insert(checkpoints_[checkpoint].version);
    co_return is_needed;
  }

  object_store::Bucket& bucket_;
  const std::vector<CheckpointName> checkpoints_;
  const std::vector<DamageNote> notes_;
  std::map<std::size_t, std::vector<bool>> read_;
  std::set<std::uint64_t> damaged_;
};

}  // namespace

io::Flow<> write_damage_note(object_store::Bucket& bucket, DamageNote note) {
  (void)co_await bucket.put(note.key(), std::string(kDamageNoteText));
}

io::Flow<Result<std::vector<DamageNote>>> list_damage_notes(object_store::Bucket& bucket, Timeline timeline) {
  WALRUS_CO_ASSIGN(const auto keys, co_await bucket.list(damage_notes_of(timeline)));
  std::vector<DamageNote> notes;
  for (const std::string& key : keys) {
    if (const auto note = DamageNote::parse(key)) notes.push_back(*note);
  }
  co_return notes;
}

std::vector<bool> needs_noted_objects(const metadata::Snapshot& state, std::span<const DamageNote> notes) {
  std::vector<bool> needed(notes.size());
  std::multimap<std::pair<std::uint64_t, std::uint64_t>, std::size_t> by_segment;
  for (std::size_t i = 0; i < notes.size(); ++i) by_segment.emplace(std::pair(notes[i].partition, notes[i].segment), i);
  for (const metadata::Upload* upload : uploads_in(state)) {
    for (auto [at, end] = by_segment.equal_range({upload->partition(), upload->segment()}); at != end; ++at) {
      const DamageNote& note = notes[at->second];
      if (note.first <= upload->version() && upload->version() <= note.last) needed[at->second] = true;
    }
  }
  return needed;
}

io::Flow<Result<std::set<std::uint64_t>>> find_damaged_checkpoints(object_store::Bucket& bucket,
                                                                   std::vector<CheckpointName> checkpoints) {
  if (checkpoints.empty()) co_return std::set<std::uint64_t>();
  WALRUS_CO_ASSIGN(auto notes, co_await list_damage_notes(bucket, checkpoints.front().timeline));
  DamageSearch search(bucket, std::move(checkpoints), std::move(notes));
  co_return co_await search.run();
}

}  // namespace walrus::backup
