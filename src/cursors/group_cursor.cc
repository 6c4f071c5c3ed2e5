#include "cursors/group_cursor.h"

#include <algorithm>
#include <utility>

#include "cursors/record_run.h"

namespace walrus::cursors {

void GroupCursor::take(std::uint32_t max_records, std::size_t max_bytes, TakeDone done) {
  if (frozen_) return done(fail(ErrorCode::kNotLeader));
  add({.max_records = max_records, .max_bytes = max_bytes, .advance = true, .done = std::move(done)});
}

void GroupCursor::read(std::uint32_t max_records, std::size_t max_bytes, bool advance, CursorReadDone done) {
  if (frozen_) return done(fail(ErrorCode::kNotLeader));
  add({.max_records = max_records, .max_bytes = max_bytes, .advance = advance, .done = std::move(done)});
}

void GroupCursor::add(Request request) {
  requests_.push_back(std::move(request));
  serve_all();
}

void GroupCursor::skip_to(Offset start) {
  if (frozen_ || position_ >= start) return;
  position_ = start;
  source_.moved();
}

void GroupCursor::move_to(Offset offset) {
  if (frozen_) return;
  ++moves_;
  position_ = offset;
  payloads_.clear();
  source_.moved();
}

void GroupCursor::drop_idle() {
  kept_.drop_idle();
  if (std::exchange(idle_position_, position_) == position_) payloads_.clear();
}

void GroupCursor::freeze() {
  frozen_ = true;
  while (!requests_.empty()) fail_front({ErrorCode::kNotLeader, {}});
}

template <class Response>
void GroupCursor::respond_to_front(Result<Response> response) {
  Request request = std::move(requests_.front());
  requests_.pop_front();
  std::get<std::move_only_function<void(Result<Response>)>>(request.done)(std::move(response));
}

void GroupCursor::fail_front(const Error& error) {
  const bool take = std::holds_alternative<TakeDone>(requests_.front().done);
  if (take) return respond_to_front<Taken>(fail(error));
  respond_to_front<CursorRead>(fail(error));
}

void GroupCursor::serve_all() {
  if (serving_ || reading_) return;
  serving_ = true;
  const auto self = shared_from_this();  // a response may make the owner release this object
  while (!requests_.empty() && !reading_) {
    if (std::holds_alternative<TakeDone>(requests_.front().done)) {
      serve_take();
    } else {
      serve_read();
    }
  }
  serving_ = false;
}

void GroupCursor::serve_take() {
  const Request& request = requests_.front();
  const Offset end = source_.readable_end();
  const Offset before = position_;
  Taken taken;
  const Status status = payloads_.take(position_, end, request.max_records, request.max_bytes, taken);
  if (position_ != before) source_.moved();
  if (!status) return fail_front(status.error());
  taken.at_end = position_ >= end;
  const bool wants_any = request.max_records > 0 && request.max_bytes > 0;
  if (taken.payloads.empty() && !taken.at_end && wants_any) return read_batches();
  respond_to_front<Taken>(std::move(taken));
}

void GroupCursor::serve_read() {
  payloads_.clear();
  const Request& request = requests_.front();
  const Offset end = source_.readable_end();
  if (position_ >= end) {
    return respond_to_front<CursorRead>(CursorRead{.first = position_, .next = position_});
  }
  const std::uint64_t limit = std::min<std::uint64_t>(request.max_records, end - position_);
  auto kept = kept_.take(position_, limit, request.max_bytes);
  if (kept) return give(storage::Batches{*std::move(kept)});
  read_batches();
}

void GroupCursor::read_batches() {
  reading_ = true;
  source_.read(position_,
               [weak = weak_from_this(), from = position_, moves = moves_](Result<storage::Batches> batches) {
                 const auto self = weak.lock();
                 if (!self) return;
                 self->reading_ = false;
                 const bool moved = self->moves_ != moves || self->position_ != from;  // by SEEK, COMMIT or a trim
                 if (!moved && !self->requests_.empty()) self->use_batches(std::move(batches));
                 self->serve_all();
               });
}

void GroupCursor::use_batches(Result<storage::Batches> batches) {
  if (!batches) return fail_front(batches.error());
  if (batches->empty()) return fail_front({ErrorCode::kCorrupt, "no batch at the cursor's position"});
  if (std::holds_alternative<TakeDone>(requests_.front().done)) return payloads_.add(std::move(*batches));
  give(std::move(*batches));
}

void GroupCursor::give(storage::Batches batches) {
  const Request& request = requests_.front();
  const auto found = next_records(batches, position_, request.max_records, request.max_bytes);
  if (!found) return fail_front(found.error());
  if (found->next <= position_ || found->next > source_.readable_end()) {
    return fail_front({ErrorCode::kCorrupt, "the batches that were read do not fit the cursor's position"});
  }
  // No reader needs the offsets before the first record.
  const Offset moved_to = request.advance ? found->next : found->first;
  if (std::exchange(position_, moved_to) != moved_to) source_.moved();
  if (found->empty()) return;  // the request in front is served again, from here on
  kept_.keep(batches, found->next);
  respond_to_front<CursorRead>(CursorRead{.first = found->first, .next = found->next, .batches = std::move(batches)});
}

}  // namespace walrus::cursors
