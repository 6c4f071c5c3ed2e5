#include "replication/segment_mending.h"

#include <algorithm>
#include <utility>

#include "replication/mending_sources.h"
#include "storage/record_batch.h"
#include "storage/segment/content_hash.h"

namespace walrus::replication {
namespace {

using storage::OffsetPosition;

constexpr std::size_t kMaxLaterGaps = 10;

/// Intact batches with consecutive offsets.
struct Piece {
  storage::Batches batches;
  Offset begin;
  Offset end;
  bool is_from_holder = false;
  bool is_unproven = false;  ///< that holder may have other content
};

/// Nothing unless `batches` are intact, follow each other, and the first one has `offset`.
std::optional<Piece> piece_of(storage::Batches batches, Offset offset) {
  Piece piece;
  for (const SharedBytes& batch : batches) {
    const auto header = storage::check_batch(batch.view());
    if (!header) return std::nullopt;
    if (&batch == &batches.front()) {
      if (offset < header->base_offset || offset >= header->end_offset()) return std::nullopt;
      piece.begin = header->base_offset;
    } else if (header->base_offset != piece.end) {
      return std::nullopt;
    }
    piece.end = header->end_offset();
  }
  if (batches.empty()) return std::nullopt;
  piece.batches = std::move(batches);
  return piece;
}

/// The replica here, if overwriting damaged bytes can make it whole. Its hash is that of the batches as they were
/// appended, whatever has become of the file.
storage::Segment* mendable_replica(storage::ShardStore& store, const SealedSegment& segment) {
  storage::Segment* const own = store.find(segment.key);
  const bool has_all_offsets = own != nullptr && own->status() && own->end() == segment.end;
  return has_all_offsets && (segment.hash == 0 || own->hash() == segment.hash) ? own : nullptr;
}

/// A listed holder's replica that was opened with damage, or cut short. It ends there until it is examined again.
bool ends_early(const HolderCheck& check, const storage::Segment* own) {
  return check.is_listed && own != nullptr && (own->damaged() || own->end() < check.segment.end);
}

/// No batches if the replica here ends before `offset`.
io::Flow<Result<storage::Batches>> read_own(storage::ShardStore& store, SealedSegment segment, Offset offset,
                                            std::size_t max_bytes) {
  storage::Segment* const own = store.find(segment.key);
  const Offset end = own == nullptr || own->damaged() ? segment.end : std::min(segment.end, own->durable_end());
  if (own == nullptr || offset >= end) co_return storage::Batches();
  co_return co_await io::completion<Result<storage::Batches>>([&](auto done) {
    own->read_for({.disk_class = io::DiskClass::kRepair, .uncached = true}, offset, end, max_bytes, std::move(done));
  });
}

/// One pass over the segment. It writes no batch of an unproven holder.
class Walk {
 public:
  enum class Sources { kOwnAndHolders, kHoldersOnly };

  Walk(const HolderCheck& check, storage::ShardStore& store, Offset wanted_from, Sources sources,
       MendingSources holders)
      : check_(check),
        segment_(check.segment),
        store_(store),
        wanted_from_(wanted_from),
        sources_(sources),
        holders_(std::move(holders)) {}

  io::Flow<Mending> run() {
    result_.replicas_differ = holders_.replicas_differ;
    result_.is_conclusive = true;
    for (OffsetPosition at{segment_.base, 0}; at.offset < segment_.end && result_.is_conclusive;) {
      co_await io::delay(check_.loop, io::Duration(0));
      auto piece = co_await read(at.offset, limits::kRepairChunkBytes);
      if (!piece) {
        has_gap_ = true;
        at = co_await pass_gap(at);
        continue;
      }
      if (piece->is_from_holder) co_await fit_into_gap(*piece, at);
      if (piece->batches.empty() || piece->begin != at.offset || piece->end > segment_.end) {
        // The files disagree on where batches lie, so only the one here can tell where to go on.
        has_gap_ = true;
        at = co_await own_boundary_after(at.offset);
        result_.lacks_batches |= at.offset > wanted_from_;
        continue;
      }
      keep(*piece, at.position);
      extend_hash(*piece);
      at = {piece->end, at.position + total_size(piece->batches)};
    }
    result_.replicas_differ |= needs_unproven() && !has_gap_ && !has_sealed_hash();
    co_return result_;
  }

  /// After run(): the unproven holders whose batches may be written all the same.
  std::vector<NodeId> accepted_holders() const {
    if (!needs_unproven()) return {};
    if (!has_gap_ && has_sealed_hash()) return holders_.unproven;
    if (result_.replicas_differ) return {};
    // Once the gaps are trimmed, no better proof will come, and readers get these batches anyway.
    return result_.missing ? holders_.adoptable : holders_.unproven;
  }

 private:
  bool needs_unproven() const { return result_.is_conclusive && has_read_unproven_; }
  bool has_sealed_hash() const { return segment_.hash == 0 || hash_ == segment_.hash; }

  void extend_hash(const Piece& piece) {
    for (const SharedBytes& batch : piece.batches) {
      if (const auto header = storage::parse_batch_header(batch.view())) hash_ = storage::extend_hash(hash_, *header);
    }
  }

  /// Batches from the one that has `offset` on. Nothing if no replica has that batch.
  io::Flow<std::optional<Piece>> read(Offset offset, std::size_t max_bytes) {
    if (sources_ == Sources::kOwnAndHolders) {
      if (auto piece = accept(co_await read_own(store_, segment_, offset, max_bytes), offset)) co_return piece;
    }
    co_return co_await read_from_holders(offset, max_bytes);
  }

  io::Flow<std::optional<Piece>> read_from_holders(Offset offset, std::size_t max_bytes) {
    for (const auto* holders : {&holders_.matching, &holders_.unproven}) {
      for (const NodeId holder : *holders) {
        const auto batches = co_await fetch_from_holder(check_.transport, holder, segment_.key, offset, check_.version,
                                                        {.max_bytes = max_bytes});
        auto piece = accept(batches, offset);
        if (!piece) continue;
        piece->is_from_holder = true;
        piece->is_unproven = holders == &holders_.unproven;
        co_return piece;
      }
    }
    result_.is_conclusive &= holders_.have_all_responded;
    co_return std::nullopt;
  }

  /// As Segment::find_past_damage(), in the replica here.
  io::Flow<std::optional<OffsetPosition>> find_past_gap(Offset gap) {
    storage::Segment* const own = store_.find(segment_.key);
    if (own == nullptr || sources_ == Sources::kHoldersOnly) co_return std::nullopt;
    const auto found = co_await io::completion<Result<std::optional<OffsetPosition>>>(
        [&](auto done) { own->find_past_damage(gap, std::move(done)); });
    if (!found) result_.is_conclusive = false;
    co_return found.value_or(std::nullopt);
  }

  /// Drops the holder's batches that would overwrite intact ones: samples cannot give every wrong file away.
  io::Flow<> fit_into_gap(Piece& piece, OffsetPosition gap) {
    const auto later = co_await find_past_gap(gap.offset);
    if (!result_.is_conclusive) piece.batches.clear();
    if (!later) co_return;
    std::size_t fitting = 0;
    for (piece.end = piece.begin; fitting < piece.batches.size(); ++fitting) {
      const auto header = storage::parse_batch_header(piece.batches[fitting].view());
      if (!header || header->end_offset() > later->offset) break;
      gap.position += header->size;
      const bool is_last = header->end_offset() == later->offset;
      if (is_last ? gap.position != later->position : gap.position >= later->position) break;
      piece.end = header->end_offset();
    }
    piece.batches.resize(fitting);
  }

  std::optional<Piece> accept(const Result<storage::Batches>& batches, Offset offset) {
    if (batches) return piece_of(*batches, offset);
    if (!storage::is_fault_of_file(batches.error())) result_.is_conclusive = false;
    return std::nullopt;
  }

  void keep(const Piece& piece, std::uint64_t position) {
    has_read_unproven_ |= piece.is_unproven;
    if (!piece.is_from_holder || sources_ == Sources::kHoldersOnly) return;
    storage::Segment* const own = store_.find(segment_.key);
    const bool is_mendable = ends_early(check_, own) || mendable_replica(store_, segment_) != nullptr;
    const bool is_written = is_mendable && !piece.is_unproven && own->overwrite(position, piece.batches);
    result_.has_written |= is_written;
    result_.lacks_batches |= !is_written && piece.end > wanted_from_;
  }

  /// No replica has the batch at `gap`. Returns the first boundary after it that any replica knows.
  io::Flow<OffsetPosition> pass_gap(OffsetPosition gap) {
    OffsetPosition next = co_await own_boundary_after(gap.offset);
    for (const auto* holders : {&holders_.matching, &holders_.unproven}) {
      for (const NodeId holder : *holders) {
        const auto found = co_await ask_past_damage(check_, holder, gap.offset);
        result_.is_conclusive &= found.has_value();
        // An earlier position can only be of a wrong file, and might lead to overwriting intact batches.
        if (found && found->offset < next.offset) next = {found->offset, std::max(found->position, gap.position)};
      }
    }
    note_missing({gap.offset, next.offset});
    co_return next;
  }

  /// The end of the segment if the file here has nothing after `gap`.
  io::Flow<OffsetPosition> own_boundary_after(Offset gap) {
    const auto found = co_await find_past_gap(gap);
    co_return found && found->offset > gap && found->offset < segment_.end ? *found : OffsetPosition{segment_.end};
  }

  void note_missing(MissingOffsets gap) {
    if (gap.end <= wanted_from_) return;
    gap.begin = std::max(gap.begin, wanted_from_);
    result_.lacks_batches = true;
    result_.missing_count += gap.end - gap.begin;
    if (!result_.missing) result_.missing = gap;
    MissingOffsets& last = result_.later.empty() ? *result_.missing : result_.later.back();
    if (last.end >= gap.begin) {
      last.end = gap.end;
    } else if (result_.later.size() < kMaxLaterGaps) {
      result_.later.push_back(gap);
    }
  }

  const HolderCheck& check_;
  const SealedSegment& segment_;
  storage::ShardStore& store_;
  const Offset wanted_from_;
  const Sources sources_;
  const MendingSources holders_;
  std::uint64_t hash_ = 0;  // of the batches so far, unless there is a gap
  bool has_gap_ = false;
  bool has_read_unproven_ = false;
  Mending result_;
};

io::Flow<Mending> take_from_holders(const HolderCheck& check, storage::ShardStore& store, Offset wanted_from) {
  const auto own = [&](Offset offset) { return read_own(store, check.segment, offset, 1); };
  MendingSources holders = co_await choose_mending_sources(check, own);
  Walk first(check, store, wanted_from, Walk::Sources::kOwnAndHolders, holders);
  const Mending of_first = co_await first.run();
  const std::vector<NodeId> accepted = first.accepted_holders();
  if (accepted.empty()) co_return of_first;
  for (const NodeId holder : accepted) {
    std::erase(holders.unproven, holder);
    holders.matching.push_back(holder);
  }
  Walk second(check, store, wanted_from, Walk::Sources::kOwnAndHolders, std::move(holders));
  Mending of_second = co_await second.run();
  of_second.has_written |= of_first.has_written;
  co_return of_second;
}

/// What the holders have between them, without the replica here.
io::Flow<Mending> survey_holders(const HolderCheck& check, storage::ShardStore& store, Offset wanted_from) {
  MendingSources holders = co_await choose_mending_sources(check, {});
  Walk walk(check, store, wanted_from, Walk::Sources::kHoldersOnly, std::move(holders));
  co_return co_await walk.run();
}

}  // namespace

io::Flow<Mending> mend_from_holders(HolderCheck check, storage::ShardStore& store, Offset wanted_from) {
  Mending mended = co_await take_from_holders(check, store, wanted_from);
  storage::Segment* const own = store.find(check.segment.key);
  if (mended.has_written && ends_early(check, own) && !own->examine_again()) mended.is_conclusive = false;
  if (!mended.is_conclusive || mended.lacks_batches) co_return mended;
  SegmentVerifier verifier(check.loop, store, io::DiskClass::kRepair, check.segment);
  const Status verified = co_await verifier.verify_stored();
  if (!verified && is_other_content(verified.error())) {
    mended = co_await survey_holders(check, store, wanted_from);
    mended.has_other_content = true;
  }
  mended.is_whole = verified.has_value();
  mended.lacks_batches = !mended.is_whole && verifier.verified_end() >= wanted_from;
  co_return mended;
}

io::Flow<bool> has_more_than_holders(HolderCheck check, storage::ShardStore& store, Mending mended) {
  if (!mended.is_conclusive || mended.replicas_differ) co_return false;
  if (mendable_replica(store, check.segment) == nullptr) co_return false;
  const Mending of_holders = co_await survey_holders(check, store, {});
  co_return of_holders.is_conclusive&& of_holders.missing_count > mended.missing_count;
}

}  // namespace walrus::replication
