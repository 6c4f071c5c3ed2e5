#include "net/client/byte_budget.h"

#include <utility>

#include "base/assert.h"

namespace walrus::net {

bool ByteBudget::try_reserve(std::size_t bytes) {
  if (has_waiters() || !fits(bytes)) return false;
  reserved_ += bytes;
  return true;
}

void ByteBudget::release(std::size_t bytes) {
  WALRUS_ASSERT(bytes <= reserved_, "more is released than was reserved");
  reserved_ -= bytes;
  grant();
}

void ByteBudget::grant() {
  if (std::exchange(granting_, true)) return;
  while (has_waiters() && fits(next_bytes())) {
    const Waiter next = std::move(waiters_.extract(waiters_.begin()).mapped());
    reserved_ += next.bytes;
    if (!next.granted()) reserved_ -= next.bytes;
  }
  granting_ = false;
}

}  // namespace walrus::net
