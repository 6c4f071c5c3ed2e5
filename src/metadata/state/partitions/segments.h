// The segments of a partition, as a list whose copies share memory: a roll copies only the end of a list of any length,
// and older views keep the list that they had.
//
// Costs: a copy of the list needs a pointer for each SegmentList::kChunk segments, a change copies one chunk. So the
// cost of a roll, and of each_changed(), hardly grows with the number of segments.
//
// Compaction replaces segments at the front by cleaned ones (docs/internals/adr/0030). A cleaned segment is sealed, and
// stands for its inputs: it has the base and epoch of the first, and the end, leader and number() of the last.
//
// With tiering nearly all segments are evicted, and form a run at the front. The list keeps the length and totals of
// that run, so that work on the nodes' files can skip it (local()).
//
// Any thread may copy and read a list; only its sole owner may change it.
#pragma once

#include <boost/iterator/iterator_facade.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <ranges>
#include <span>
#include <vector>

#include "base/ids.h"

namespace walrus::metadata {

/// The Raft index up to which commands are applied. Versions of two nodes can be compared.
using Version = std::uint64_t;

/// Cleaned segments have ids from here on, in the order in which they were written. The ids are small enough for
/// JavaScript to read them exactly.
inline constexpr SegmentId kFirstCleanedId{1'000'000'000'000'000};

class Upload;  // backup_commands.proto

enum class SegmentState { kOpen, kSealing, kSealed };

/// The decision that a node deletes its surplus replica of a sealed segment.
struct Discard {
  NodeId node;
  Version version = 0;  ///< Raft index of the decision

  friend bool operator==(const Discard&, const Discard&) = default;
};

struct SegmentInfo {
  SegmentId id;
  Offset base;
  Offset end;  ///< meaningful only when sealed
  Epoch epoch;
  SegmentState state = SegmentState::kOpen;
  NodeId leader;
  std::vector<NodeId> replicas;        ///< sealed: its holders; none once the last holder's disk is permanently gone
  Epoch seal_epoch;                    ///< while being sealed: the epoch that fences the replicas
  NodeId recoverer;                    ///< while being sealed: the node that finds the end
  bool lose_data = false;              ///< while being sealed: an operator accepts the loss of records
  std::uint64_t hash = 0;              ///< sealed: hash of the content up to `end`
  std::uint64_t bytes = 0;             ///< sealed: its size as stored
  std::int64_t latest_ms = 0;          ///< sealed: time of the latest record, since the Unix epoch; 0: not known
  std::vector<Discard> discards = {};  ///< sealed: discards that their nodes have not confirmed
  Version discarded = 0;               ///< when a replica was last dropped or discarded, confirmed or not
  SegmentId last_input = {};           ///< cleaned: see number()
  Epoch first_epoch = {};              ///< transferred: see opened()
  Offset transferred_end = {};         ///< transferred: where all replicas ended when `leader` got it
  std::shared_ptr<const Upload> upload = {};  ///< null: the bucket has nothing of it
  bool evicted = false;                       ///< the nodes delete their files; it has no holder

  /// The segment got another leader and epoch while it was open (docs/internals/adr/0032).
  bool transferred() const { return first_epoch != Epoch(); }
  /// The Raft index at which this segment was opened and the previous segment was sealed.
  Epoch opened() const { return transferred() ? first_epoch : epoch; }
  bool cleaned() const { return id >= kFirstCleanedId; }
  /// Its id, or that of the last segment that was cleaned into it. The number rises along a partition. Kafka's leader
  /// epoch is derived from it (PartitionInfo::leader_epoch()).
  SegmentId number() const { return cleaned() ? last_input : id; }
  bool has_replica(NodeId node) const;
  /// The discard of this node's replica; null when there is none.
  const Discard* discard_of(NodeId node) const;
  bool sealed() const { return state == SegmentState::kSealed; }
  Offset uploaded_end() const;
  /// Sealed, and the bucket has all of it.
  bool fully_uploaded() const;
  bool evictable() const { return fully_uploaded() || (sealed() && end == base); }
  /// The segment is read from the bucket: it was evicted, or the disks of its holders are gone.
  bool remote() const { return replicas.empty() && (evicted || fully_uploaded()); }
  /// Neither a node nor the bucket has its records any more.
  bool lost() const { return sealed() && replicas.empty() && end > base && !fully_uploaded(); }
};

/// Ordered by offset: first the cleaned segments, then the others, whose ids have no gaps.
class SegmentList {
 public:
  static constexpr std::size_t kChunk = 32;

  class Iterator : public boost::iterator_facade<Iterator, const SegmentInfo, boost::random_access_traversal_tag> {
   public:
    Iterator() = default;

   private:
    friend class SegmentList;
    friend class boost::iterator_core_access;
    Iterator(const SegmentList& list, std::size_t position) : list_(&list), position_(position) {}
    const SegmentInfo& dereference() const { return (*list_)[position_]; }
    bool equal(const Iterator& other) const { return position_ == other.position_; }
    void increment() { ++position_; }
    void decrement() { --position_; }
    void advance(std::ptrdiff_t by) { position_ += static_cast<std::size_t>(by); }
    std::ptrdiff_t distance_to(const Iterator& other) const {
      return static_cast<std::ptrdiff_t>(other.position_) - static_cast<std::ptrdiff_t>(position_);
    }

    const SegmentList* list_ = nullptr;
    std::size_t position_ = 0;
  };

  SegmentList() = default;
  explicit SegmentList(std::vector<SegmentInfo> segments);

  std::size_t size() const { return cleaned().size() + uncleaned_size(); }
  bool empty() const { return size() == 0; }
  const SegmentInfo& operator[](std::size_t position) const {
    return position < cleaned().size() ? cleaned()[position] : uncleaned(position - cleaned().size());
  }
  const SegmentInfo& front() const { return (*this)[0]; }
  const SegmentInfo& back() const { return chunks_.back()->back(); }
  Iterator begin() const { return {*this, 0}; }
  Iterator end() const { return {*this, size()}; }
  std::span<const SegmentInfo> cleaned() const {
    return cleaned_ ? std::span(*cleaned_) : std::span<const SegmentInfo>();
  }
  /// All segments with a lower id were trimmed or cleaned.
  const SegmentInfo& first_uncleaned() const { return uncleaned(0); }

  /// The run of evicted segments that follows the cleaned ones.
  auto evicted() const {
    return std::ranges::subrange(Iterator(*this, cleaned().size()), Iterator(*this, cleaned().size() + evicted_));
  }
  std::uint64_t evicted_bytes() const { return evicted_bytes_; }
  /// The segments outside evicted(), in order; with `from`, only those at that position of the whole list or later.
  /// Some may be evicted, too.
  auto local(std::size_t from = 0) const {
    const std::size_t split = cleaned().size();
    const std::size_t first = from < split ? from : std::max(from, split + evicted_) - evicted_;
    return std::views::iota(std::min(first, size() - evicted_), size() - evicted_) |
           std::views::transform(
               [this, split](std::size_t i) -> const SegmentInfo& { return (*this)[i < split ? i : i + evicted_]; });
  }
  /// The total size of the sealed segments.
  std::uint64_t bytes() const;
  /// The first position from `position` on whose segment may have a record as late as `time_ms`, judging by the latest
  /// time of each chunk. Only evicted segments are skipped.
  std::size_t skip_older(std::size_t position, std::int64_t time_ms) const;

  /// Null when it is not in the list.
  const SegmentInfo* find(SegmentId id) const;
  std::optional<std::size_t> position_of(SegmentId id) const;
  /// The first segment whose number() is at least `number`.
  Iterator from_number(SegmentId number) const;
  /// Calls `visit(segment, earlier)` for each segment that differs from the one in `before`, and perhaps for some that
  /// do not. `earlier` is null for a segment that was not in `before`. A null `before` counts as an empty list.
  template <class Visit>
  void each_changed(const SegmentList* before, Visit&& visit) const;

  void push_back(SegmentInfo segment);
  /// The reference may be written to until the list is changed in another way.
  SegmentInfo& change(std::size_t position);
  SegmentInfo& change_back() { return change(size() - 1); }
  /// REQUIRES: the segment is sealed.
  void evict(std::size_t position);
  /// Undoes evict(). The later the segment is in the list, the less this costs.
  void recall(std::size_t position);
  void drop_front(std::size_t count);
  /// Puts a cleaned segment in place of those at the positions from `first` up to `end`. REQUIRES: all segments before
  /// `first` are cleaned, and the last segment of the list stays.
  void replace(std::size_t first, std::size_t end, SegmentInfo segment);

 private:
  /// Begins at an id that is a multiple of kChunk, so that chunks of two lists of one partition can be compared. If the
  /// list begins within a chunk, empty segments pad its front.
  using Chunk = std::vector<SegmentInfo>;

  std::size_t uncleaned_size() const {
    return chunks_.empty() ? 0 : (chunks_.size() - 1) * kChunk + chunks_.back()->size() - skip_;
  }
  const SegmentInfo& uncleaned(std::size_t i) const { return (*chunks_[(skip_ + i) / kChunk])[(skip_ + i) % kChunk]; }
  std::vector<SegmentInfo>& cleaned_for_writing();
  /// Removes the segments at the positions from `first` up to `end`. REQUIRES: as for replace().
  void erase(std::size_t first, std::size_t end);
  void extend_evicted_run();
  static std::size_t position_in_chunk(SegmentId id) { return id.value() % kChunk; }

  std::shared_ptr<const std::vector<SegmentInfo>> cleaned_;  // may be null
  std::vector<std::shared_ptr<const Chunk>> chunks_;         // all but the last one are full
  std::size_t skip_ = 0;                                     // unused slots at the front of the first chunk
  std::size_t evicted_ = 0;                                  // the length of evicted()
  std::uint64_t evicted_bytes_ = 0;
  std::vector<std::int64_t> evicted_latest_ms_;  // for each chunk in evicted(): no evicted record in it is later
};

template <class Visit>
void SegmentList::each_changed(const SegmentList* before, Visit&& visit) const {
  const SegmentList none;
  const SegmentList& old = before != nullptr ? *before : none;
  if (cleaned_ != old.cleaned_) {
    for (const SegmentInfo& segment : cleaned()) visit(segment, old.find(segment.id));
  }
  if (empty()) return;
  const std::uint64_t first_chunk = first_uncleaned().id.value() / kChunk;
  const std::uint64_t old_first_chunk = old.empty() ? 0 : old.first_uncleaned().id.value() / kChunk;
  for (std::size_t position = 0, end = uncleaned_size(); position < end;) {
    const std::size_t chunk = (skip_ + position) / kChunk;
    const std::size_t next = std::min((chunk + 1) * kChunk - skip_, end);
    const std::uint64_t old_chunk = first_chunk + chunk - old_first_chunk;  // wraps round if `old` begins later
    const bool shared = old_chunk < old.chunks_.size() && chunks_[chunk] == old.chunks_[old_chunk];
    for (; position < next && !shared; ++position) visit(uncleaned(position), old.find(uncleaned(position).id));
    position = next;
  }
}

}  // namespace walrus::metadata
