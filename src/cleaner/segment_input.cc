#include "cleaner/segment_input.h"

#include <fmt/core.h>

#include "storage/record_batch.h"

namespace walrus::cleaner {

io::Flow<Status> SegmentInput::step(Visit visit) {
  if (visited_ == batches_.size()) {
    const auto read = [&](auto done) {
      context_.reader.read_committed(*partition_, segment_, next_, limits::kCleanerReadBytes, std::move(done),
                                     io::DiskClass::kCleaning);
    };
    WALRUS_CO_ASSIGN(batches_, co_await io::completion<Result<storage::Batches>>(read));
    visited_ = 0;
    if (batches_.empty()) co_return fail(ErrorCode::kCorrupt, fmt::format("no batch at offset {}", next_));
  }
  co_await io::next_turn(context_.loop);
  for (std::size_t bytes = 0; bytes < limits::kCleanerStepBytes && visited_ < batches_.size();) {
    const SharedBytes& batch = batches_[visited_++];
    // What is written from this batch gets a new CRC, which would hide damage from now on.
    WALRUS_CO_ASSIGN(const storage::BatchHeader header, storage::check_batch(batch.view()));
    if (header.base_offset > next_ || header.end_offset() <= next_ || header.end_offset() > segment_.end) {
      co_return fail(ErrorCode::kCorrupt, fmt::format("the batch at offset {} has offsets {} to {}", next_,
                                                      header.base_offset, header.end_offset()));
    }
    next_ = header.end_offset();
    WALRUS_CO_ASSIGN(const std::size_t looked_at, visit(batch));
    bytes += looked_at;
  }
  co_return Status();
}

}  // namespace walrus::cleaner
