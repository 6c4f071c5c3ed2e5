#include "consumer_groups/change_writer.h"

#include <memory>
#include <utility>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/refusal_log.h"
#include "metadata/state/change_results.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::consumer_groups {
namespace {

// Small changes, such as the commits of other clients, have a reserve in the queue, which large ones cannot fill.
constexpr std::size_t kSmallChangeBytes = 16 * limits::kKiB;
constexpr std::size_t kLargeChangesQueueBytes = GroupChanges::kMaxQueuedBytes - 8 * limits::kMiB;
constexpr std::size_t kMaxChangeBytes = 64 * limits::kKiB;  // larger changes are split
static_assert(kMaxChangeBytes + 2 * metadata::kMaxPositionMetadataBytes < limits::kMaxCommandBytes);

GroupError group_error_of(const Status& status, const ChangeWriter::Change& change) {
  if (status) return GroupError::kNone;
  switch (status.error().code) {
    case ErrorCode::kConflict:
      return GroupError::kNotCoordinator;
    case ErrorCode::kRefused:
      return GroupError::kNonEmptyGroup;
    case ErrorCode::kProducerFenced:
      return GroupError::kInvalidProducerEpoch;
    case ErrorCode::kUnknownProducer:
      return GroupError::kInvalidProducerIdMapping;
    case ErrorCode::kInvalidTransactionState:
      return GroupError::kInvalidTxnState;
    case ErrorCode::kMetadataFull:
      log_refusal("a commit of offsets is refused: " + status.error().message());
      return GroupError::kPolicyViolation;
    case ErrorCode::kOverloaded:  // unfinished transactions may be the cause, and they will end
      return change.adds_group() ? GroupError::kCoordinatorNotAvailable : GroupError::kInvalidCommitOffsetSize;
    default:
      return GroupError::kInvalidCommitOffsetSize;
  }
}

/// Completes a change that was split into several. The first error of a part is the error of the whole.
class Parts : public std::enable_shared_from_this<Parts> {
 public:
  explicit Parts(ChangeWriter::Done done) : done_(std::move(done)) {}
  /// A part whose callback was dropped may not be written, so the whole gets no outcome either.
  ~Parts() {
    if (unfinished_ == 0) done_(error_);
  }

  ChangeWriter::Done add_part() {
    ++unfinished_;
    return [self = shared_from_this()](GroupError error) {
      --self->unfinished_;
      if (self->error_ == GroupError::kNone) self->error_ = error;
    };
  }

 private:
  ChangeWriter::Done done_;
  GroupError error_ = GroupError::kNone;
  std::size_t unfinished_ = 0;
};

}  // namespace

GroupError error_of_opening(const Result<metadata::Applied>& applied) {
  if (!applied || applied->status) return GroupError::kCoordinatorNotAvailable;
  const Error& error = applied->status.error();
  if (error.code == ErrorCode::kConflict) return GroupError::kNotCoordinator;
  if (error.code == ErrorCode::kDiskFull) log_refusal("a new group waits: " + error.message());
  if (error.code != ErrorCode::kMetadataFull) return GroupError::kCoordinatorNotAvailable;
  log_refusal("a new group is refused: " + error.message());
  return GroupError::kPolicyViolation;
}

GroupError GroupChanges::outcome(const metadata::View& view, const Change& change,
                                 const Result<metadata::Applied>& applied,
                                 const metadata::ChangeResults::Result* result) {
  if (!applied) return GroupError::kCoordinatorNotAvailable;
  if (applied->status) return GroupError::kNone;
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, change.group());
  if (change.forget() && group == nullptr) return GroupError::kNone;
  if (result != nullptr) return group_error_of(metadata::status_of(*result), change);
  // A Raft leader of an earlier version sends no results.
  if (group == nullptr || group->epoch != Epoch(change.epoch())) return GroupError::kNotCoordinator;
  if (change.if_empty() && group->members > 0) return GroupError::kNonEmptyGroup;
  if (change.revision() <= group->revision) return GroupError::kNone;
  return GroupError::kInvalidCommitOffsetSize;
}

void ChangeWriter::write_with_members(Change change, std::string_view members, Done done) {
  const auto parts = std::make_shared<Parts>(std::move(done));
  metadata::MembersPiece& piece = *change.mutable_members_piece();
  piece.set_total_bytes(static_cast<std::uint32_t>(members.size()));
  piece.set_checksum(crc32c(members));
  for (std::size_t offset = 0; offset < members.size(); offset += kMaxChangeBytes) {
    piece.set_offset(static_cast<std::uint32_t>(offset));
    piece.set_bytes(std::string(members.substr(offset, kMaxChangeBytes)));
    enqueue(change, parts->add_part());
    change.clear_generation();  // repeating it would drop the earlier pieces
  }
}

void ChangeWriter::write(Change change, Done done) {
  if (change.ByteSizeLong() <= kMaxChangeBytes) return enqueue(std::move(change), std::move(done));
  const auto parts = std::make_shared<Parts>(std::move(done));
  Change part = change;
  part.clear_positions();
  const Change empty = part;
  std::size_t bytes = 0;
  const auto end_part = [&] {
    enqueue(std::exchange(part, empty), parts->add_part());
    bytes = 0;
  };
  for (metadata::CommitOffsets::Position& position : *change.mutable_positions()) {
    bytes += position.ByteSizeLong() + 4;
    *part.add_positions() = std::move(position);
    if (bytes >= kMaxChangeBytes) end_part();
  }
  end_part();
}

void ChangeWriter::enqueue(Change change, Done done) {
  const std::size_t bytes = change.ByteSizeLong();
  if (bytes > kSmallChangeBytes && proposer_.queued_bytes() + bytes > kLargeChangesQueueBytes) {
    return done(GroupError::kCoordinatorNotAvailable);
  }
  ++revision_;
  if (change.revision() == 0) change.set_revision(revision_);
  proposer_.propose(std::move(change), std::move(done));
}

}  // namespace walrus::consumer_groups
