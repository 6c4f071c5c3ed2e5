#include "net/client/response_queue.h"

#include <utility>

#include "base/assert.h"

namespace walrus::net {
namespace {

constexpr std::size_t kFirstRingSlots = 16;
constexpr std::size_t kKeptPayloadCapacity = 256;
/// Smaller pieces of a body are cheaper to copy than to share.
constexpr std::size_t kSharedPieceBytes = 4096;

void append_response(OutputQueue& output, const Response& response) {
  std::string& text = output.text();
  text.append(response.head);
  if (!response.payload.empty()) text.append(response.payload);
  for (const SharedBytes& piece : response.body) {
    if (piece.size() < kSharedPieceBytes) {
      output.text().append(piece.view());
    } else {
      output.append(piece);
    }
  }
}

}  // namespace

std::uint64_t ResponseQueue::open(std::size_t charge, bool refusable) {
  if (empty()) has_writes_ = false;
  if (size() == ring_.size()) grow();
  Slot& slot = at(tail_);
  slot.completed = false;
  slot.parked = false;
  slot.refusable = refusable;
  slot.charge = charge;
  slot.begun = timer_.input_time();
  charged_bytes_ += charge;
  ++in_flight_;
  return tail_++;
}

void ResponseQueue::park(std::uint64_t number, std::size_t charge) {
  WALRUS_ASSERT(number >= head_ && number < tail_);
  Slot& slot = at(number);
  WALRUS_ASSERT(!slot.completed);
  if (std::exchange(slot.parked, true)) return;
  slot.begun = RequestTimer::kUntimed;
  --in_flight_;
  charged_bytes_ = charged_bytes_ - slot.charge + charge;
  slot.charge = charge;
}

void ResponseQueue::complete(std::uint64_t number, const Response& response, OutputQueue& output) {
  WALRUS_ASSERT(number >= head_ && number < tail_);
  Slot& slot = at(number);
  WALRUS_ASSERT(!slot.completed, "a request was answered twice");
  slot.completed = true;
  timer_.on_complete(slot.begun);
  if (slot.write_bytes != 0) written_ = {written_.bytes + std::exchange(slot.write_bytes, 0), slot.begun};
  if (!slot.parked) --in_flight_;
  charged_bytes_ -= slot.charge;
  if (number == head_) {
    append_response(output, response);
    ++head_;
    write_kept(output);
    return;
  }
  slot.payload.assign(response.head).append(response.payload);
  slot.body.assign(response.body.begin(), response.body.end());
  slot.charge = slot.payload.size() + total_size(response.body);
  kept_bytes_ += slot.charge;
}

void ResponseQueue::write_kept(OutputQueue& output) {
  while (head_ != tail_ && at(head_).completed) {
    Slot& slot = at(head_);
    append_response(output, {.head = slot.payload, .body = slot.body});
    kept_bytes_ -= slot.charge;
    if (slot.payload.capacity() > kKeptPayloadCapacity) std::string().swap(slot.payload);
    slot.payload.clear();
    if (!slot.body.empty()) std::vector<SharedBytes>().swap(slot.body);
    ++head_;
  }
}

void ResponseQueue::grow() {
  std::vector<Slot> larger(ring_.empty() ? kFirstRingSlots : ring_.size() * 2);
  for (std::uint64_t slot = head_; slot != tail_; ++slot) larger[slot & (larger.size() - 1)] = std::move(at(slot));
  ring_ = std::move(larger);
}

void ResponseQueue::release() {
  if (empty()) std::vector<Slot>().swap(ring_);
}

}  // namespace walrus::net
