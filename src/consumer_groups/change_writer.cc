#include "consumer_groups/change_writer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/crc32c.h"
#include "base/limits.h"
#include "metadata/state/change_results.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::consumer_groups {
namespace {

constexpr std::size_t kMaxQueuedBytes = 32 * limits::kMiB;
// Small changes, such as the commits of other clients, have a reserve beyond that, which large ones cannot fill.
constexpr std::size_t kSmallChangeBytes = 16 * limits::kKiB;
constexpr std::size_t kReservedQueueBytes = 8 * limits::kMiB;
// Larger changes are split. A command that exceeds kMaxBatchBytes by one change still fits the limit.
constexpr std::size_t kMaxChangeBytes = 64 * limits::kKiB;
constexpr std::size_t kMaxBatchBytes = 128 * limits::kKiB;
static_assert(kMaxBatchBytes + kMaxChangeBytes + 2 * metadata::kMaxPositionMetadataBytes < limits::kMaxCommandBytes);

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
    case ErrorCode::kOverloaded:  // unfinished transactions may be the cause, and they end
      return change.adds_group() ? GroupError::kCoordinatorNotAvailable : GroupError::kInvalidCommitOffsetSize;
    default:
      return GroupError::kInvalidCommitOffsetSize;
  }
}

/// The outcome of one change in a command that was applied but partly rejected. A Raft leader of an earlier version
/// sends no `result`.
GroupError outcome_of_change(const metadata::View& view, const ChangeWriter::Change& change,
                             const metadata::ChangeResults::Result* result) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, change.group());
  if (change.forget() && group == nullptr) return GroupError::kNone;
  if (result != nullptr) return group_error_of(metadata::status_of(*result), change);
  if (group == nullptr || group->epoch != Epoch(change.epoch())) return GroupError::kNotCoordinator;
  if (change.if_empty() && group->members > 0) return GroupError::kNonEmptyGroup;
  if (change.revision() <= group->revision) return GroupError::kNone;
  return GroupError::kInvalidCommitOffsetSize;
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
  const std::size_t limit = kMaxQueuedBytes + (bytes <= kSmallChangeBytes ? kReservedQueueBytes : 0);
  if (queued_bytes_ + bytes > limit) return done(GroupError::kCoordinatorNotAvailable);
  queued_bytes_ += bytes;
  change.set_revision(++revision_);
  queue_.push_back({.change = std::move(change), .bytes = bytes, .done = std::move(done)});
  // Deferred to the end of this loop iteration, so that changes that arrive together share a proposal.
  if (!std::exchange(proposing_, true)) loop_.post(guard_.wrap([this] { propose(); }));
}

void ChangeWriter::propose() {
  metadata::Command command;
  std::vector<QueuedChange> batch;
  for (std::size_t bytes = 0; !queue_.empty() && bytes < kMaxBatchBytes;) {
    batch.push_back(std::move(queue_.front()));
    queue_.pop_front();
    bytes += batch.back().bytes;
    *command.mutable_commit_offsets()->add_changes() = batch.back().change;
  }
  metadata_.propose(std::move(command),
                    guard_.wrap([this, batch = std::move(batch)](const Result<metadata::Applied>& applied) mutable {
                      on_applied(std::move(batch), applied);
                    }));
}

void ChangeWriter::on_applied(std::vector<QueuedChange> batch, const Result<metadata::Applied>& applied) {
  for (const QueuedChange& one : batch) queued_bytes_ -= one.bytes;
  proposing_ = !queue_.empty();
  if (proposing_) propose();
  const metadata::ViewPtr view = metadata_.view();
  metadata::ChangeResults results;
  if (applied && !applied->status) results.ParseFromString(applied->results);
  for (int i = 0; QueuedChange & one : batch) {
    const auto* const result = i < results.results_size() ? &results.results(i++) : nullptr;
    if (!applied) {
      one.done(GroupError::kCoordinatorNotAvailable);
    } else {
      one.done(applied->status ? GroupError::kNone : outcome_of_change(*view, one.change, result));
    }
  }
}

}  // namespace walrus::consumer_groups
